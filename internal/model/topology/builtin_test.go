// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// builtinInput returns a Cluster with the groups a and b. The variables, and the overrides of b, are maps in YAML.
func builtinInput(t *testing.T, class, variables, overrides string) Input {
	t.Helper()
	input := Input{Templates: map[clusterv1.ClusterClassTemplateReference]*contract.Object{}}
	for _, object := range builtin.Objects("default", class) {
		if object.GetKind() == "ClusterClass" {
			text, _ := object.MarshalJSON()
			input.Class = new(parsed[clusterv1.ClusterClass](t, string(text)))
			continue
		}
		ref := clusterv1.ClusterClassTemplateReference{APIVersion: object.GetAPIVersion(), Kind: object.GetKind(), Name: object.GetName()}
		input.Templates[ref] = &contract.Object{Unstructured: object, Contract: contract.V1Beta2}
	}
	list := func(text string) (list []clusterv1.ClusterVariable) {
		values := parsed[map[string]json.RawMessage](t, "{"+text+"}")
		for _, name := range slices.Sorted(maps.Keys(values)) {
			list = append(list, clusterv1.ClusterVariable{Name: name, Value: clusterv1.JSON{Raw: values[name]}})
		}
		return list
	}
	input.Cluster = new(parsed[clusterv1.Cluster](t, `{metadata: {name: one, namespace: default, uid: u}, spec: {topology: {version: v1.37.0,
		classRef: {name: `+class+`}, workers: {machineDeployments: [{name: a, class: worker}, {name: b, class: worker}]}}}}`))
	input.Cluster.Spec.Topology.Variables = list(variables)
	input.Cluster.Spec.Topology.Workers.MachineDeployments[1].Variables.Overrides = list(overrides)
	return input
}

func TestVariablesOfBuiltinClasses(t *testing.T) {
	const (
		kubeadm, worker = "cp spec.kubeadmConfigSpec.", "a spec.template.spec."
		components      = kubeadm + "clusterConfiguration."
		policy          = `files: [{path: /etc/kubernetes/control-plane/a, content: x}]`
		volumes         = `[{"hostPath":"/etc/kubernetes/control-plane","mountPath":"/etc/kubernetes/control-plane","name":"slipway-files",` +
			`"pathType":"DirectoryOrCreate","readOnly":true}]`
		patches = `{"directory":"/etc/kubernetes/slipway-patches"}`
	)
	file := func(path, mode, content string) string {
		return `{"content":"` + content + `","owner":"root:root","path":"` + path + `","permissions":"` + mode + `"}`
	}
	marker := file(nodefiles.Marker, "0644", `This machine has files from the variables of its Cluster.\n`)
	for _, test := range []struct {
		variables, overrides string
		want                 map[string]string
	}{
		{`files: [{path: /b, secret: {name: s, key: k}}, {path: /a, content: "", permissions: "755"}]`, "", map[string]string{
			kubeadm + "files": `[{"owner":"root:root","path":"/a","permissions":"755"},` +
				`{"contentFrom":{"secret":{"key":"unknown","name":"one-file-copies"}},"owner":"root:root","path":"/b","permissions":"0600"},` +
				strings.Replace(marker, `\n`, `\n/b\n`, 1) + "]",
			components + "apiServer.extraVolumes": "null", components + "scheduler": "null",
		}},
		{`files: [{path: /a, content: x}, {path: /b, content: x}]`, `groupFiles: [{path: /b, content: z}]`, map[string]string{
			worker + "files":             "[" + file("/a", "0644", "x") + "," + file("/b", "0644", "x") + "," + marker + "]",
			"b spec.template.spec.files": "[" + file("/a", "0644", "x") + "," + file("/b", "0644", "z") + "," + marker + "]",
		}},
		{policy + `, schedulerFlags: {v: 2}, apiServerFlags: {v: 3}`, "", map[string]string{
			kubeadm + "files": "[" + file("/etc/kubernetes/control-plane/a", "0644", "x") + "," + marker + "]", worker + "files": "null",
			components + "apiServer.extraVolumes": volumes, components + "controllerManager": `{"extraVolumes":` + volumes + "}",
			components + "scheduler":           `{"extraArgs":[{"name":"v","value":"2"}],"extraVolumes":` + volumes + "}",
			components + "apiServer.extraArgs": `[{"name":"v","value":"3"}]`,
		}},
		{`sysctls: {fs.inotify.max_user_watches: 10485760, net.ipv4.tcp_rmem: "1 2 3"}, kernelModules: [nbd, ip_vs]`, "", map[string]string{
			worker + "files": "[" + marker + "," + file(builtin.ModulesFile, "0644", `nbd\nip_vs\n`) + "," +
				file(builtin.SysctlFile, "0644", `fs.inotify.max_user_watches = 10485760\nnet.ipv4.tcp_rmem = 1 2 3\n`) + "]",
		}},
		{`kubeletConfig: {maxPods: 50, podPidsLimit: 4000000}`, "", map[string]string{
			worker + "files":                     "[" + file(builtin.KubeletPatchFile, "0600", `{\"maxPods\":50,\"podPidsLimit\":4000000}`) + "]",
			worker + "joinConfiguration.patches": patches, kubeadm + "initConfiguration.patches": patches, kubeadm + "joinConfiguration.patches": patches,
		}},
		{`kubeletConfig: {evictionHard: {memory.available: 1Gi}, imageGCHighThresholdPercent: 90}`, `nodeLabels: {a: b}`, map[string]string{
			worker + "joinConfiguration.nodeRegistration.kubeletExtraArgs":             "null",
			kubeadm + "initConfiguration.nodeRegistration.kubeletExtraArgs":            "null",
			"b spec.template.spec.joinConfiguration.nodeRegistration.kubeletExtraArgs": `[{"name":"node-labels","value":"a=b"}]`,
		}},
		{`etcdQuota: 8Gi, etcdFlags: {--snapshot-count: 10000000}`, "", map[string]string{
			components + "etcd.local.extraArgs": `[{"name":"quota-backend-bytes","value":"8589934592"},{"name":"snapshot-count","value":"10000000"}]`,
		}},
		{`etcdQuota: 512Mi`, "", map[string]string{components + "etcd.local.extraArgs": `[{"name":"quota-backend-bytes","value":"536870912"}]`}},
		{`certificateRenewalDays: 60`, "", map[string]string{"cp spec.rollout.before": `{"certificatesExpiryDays":60}`}},
		{`kubeProxy: false`, "", map[string]string{kubeadm + "initConfiguration.skipPhases": `["addon/kube-proxy"]`}},
	} {
		for _, class := range builtin.Current {
			objects := mustCompute(t, builtinInput(t, class, test.variables, test.overrides))
			parts := map[string]*unstructured.Unstructured{"cp": objects.ControlPlane, "a": objects.Workers[0].Bootstrap, "b": objects.Workers[1].Bootstrap}
			for field, want := range test.want {
				part, path, _ := strings.Cut(field, " ")
				if got := textAt(parts[part], path); got != want {
					t.Errorf("%s with %s: %s is %s, want %s", class, test.variables, field, got, want)
				}
			}
			_, skipped := objects.ControlPlane.GetAnnotations()["controlplane.cluster.x-k8s.io/skip-kube-proxy"]
			if skipped != (test.variables == "kubeProxy: false") || len(objects.Warnings) > 0 {
				t.Errorf("%s with %s: kube-proxy is skipped: %t; warnings: %q", class, test.variables, skipped, objects.Warnings)
			}
		}
	}
}

func TestContentOfFilesStaysText(t *testing.T) {
	for _, content := range []string{
		"{{ .builtin }} <no value>", "{{ ds.meta_data.hostname }}", "{% raw %}x{% endraw %}", "a\r\nb\r\n", "\ufeffa", "a\u0085b\u2028c", "\x00\x1b\x7f",
		`"}], "x": [{"`, "  a\n\n\n", "*a &b #c", "null", "1.10", "\U0001F600\uffff", strings.Repeat("<", 10240),
	} {
		input := builtinInput(t, builtin.Hosts, "", "")
		value, _ := json.Marshal([]any{map[string]string{"path": "/a", "content": content}})
		input.Cluster.Spec.Topology.Variables = []clusterv1.ClusterVariable{{Name: "files", Value: clusterv1.JSON{Raw: value}}}
		files := parsed[[]map[string]string](t, textAt(mustCompute(t, input).ControlPlane, "spec.kubeadmConfigSpec.files"))
		got := files[0]["content"]
		if strings.Contains(got, "{{") || strings.Contains(got, "{%") {
			t.Errorf("Jinja would see %q", got)
		}
		if files[0]["encoding"] == "base64" {
			decoded, _ := base64.StdEncoding.DecodeString(got)
			got = string(decoded)
		}
		if got != content {
			t.Errorf("got %q, want %q", got, content)
		}
	}
}

// asReleased removes the additions from the class, and edits it.
func asReleased(t *testing.T, input Input, variable, patch string) Input {
	t.Helper()
	input.Class = input.Class.DeepCopy()
	input.Class.Spec = builtin.WithoutAdditions(input.Class)
	if variable != "" {
		input.Class.Spec.Variables = append(input.Class.Spec.Variables, parsed[clusterv1.ClusterClassVariable](t, variable))
	}
	if patch != "" {
		input.Class.Spec.Patches = append(input.Class.Spec.Patches, parsed[clusterv1.ClusterClassPatch](t, patch))
	}
	return input
}

func TestAdditionsChangeNothingUnused(t *testing.T) {
	const empty = `files: [], groupFiles: [], sysctls: {}, kernelModules: [], kubeletConfig: {}, etcdFlags: {}, kubeProxy: true, `
	for _, class := range builtin.Current {
		const variables = `apiServerFlags: {v: 2}, nodeLabels: {a: b}`
		present := builtinInput(t, class, empty+variables, "")
		released := asReleased(t, builtinInput(t, class, variables, ""), "", "")
		was, _ := Revision{Class: released.Class}.Name()
		if is, _ := (Revision{Class: present.Class}).Name(); is != was || len(released.Class.Spec.Patches) == len(present.Class.Spec.Patches) {
			t.Errorf("the revision was %s, and is %s", was, is)
		}
		if mistakes := Mistakes(present.Class); len(mistakes) > 0 {
			t.Errorf("%s has the mistakes %q", class, mistakes)
		}
		// Without its additions and with another name, nothing extends the class.
		released.Class.Name = "released"
		if objects := mustCompute(t, present); !objects.equal(mustCompute(t, released)) || len(objects.Variables.Lists) > 1 {
			t.Errorf("%s: the objects differ", class)
		}
	}
}

func TestAdditionsBesideEditsOfTheClass(t *testing.T) {
	const files, ownFiles = `files: [{path: /a, content: b}]`, `{op: add, path: /spec/template/spec/files, value: [{path: /own}]}`
	const ownVariable = `{name: files, schema: {openAPIV3Schema: {x-kubernetes-preserve-unknown-fields: true}}}`
	for _, test := range []struct{ variables, variable, patch, want string }{
		{files, "", "", `"path":"/a"`},
		{files, "", commandsFrom("[a]"), `"path":"/a"`},
		{"etcdQuota: 8Gi", "", patchOf(selectWorkers, ownFiles), `[{"path":"/own"}]`},
		{files, "", patchOf(selectWorkers, ownFiles), "an edit of the class sets this field too"},
		{files + ", etcdQuota: 8Gi", ownVariable, "", "null"},
		{`files: [{secret: {name: s, key: k}}]`, ownVariable, patchOf(selectWorkers,
			`{op: add, path: /spec/template/spec/files, valueFrom: {template: '[{"path": "/{{ (index .files 0).secret.name }}"}]'}}`), `[{"path":"/s"}]`},
		{"kubeletConfig: {maxPods: 9}", ownVariable, "", "no such variable"},
		{"sysctls: {a.b: 1}", "", strings.Replace(commandsFrom("[a]"), "extra", "node-files", 1), "no such variable"},
	} {
		input := asReleased(t, builtinInput(t, builtin.Containers, test.variables, ""), test.variable, test.patch)
		objects, err := compute(t, input)
		got := fmt.Sprint(err)
		if err == nil {
			got = textAt(objects.Workers[0].Bootstrap, "spec.template.spec.files")
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%+v: got %s", test, got)
		}
		if keys := builtin.SecretKeys(input.Cluster, input.Class); len(keys) > 0 {
			t.Errorf("%+v: the user's variable names the sources %v", test, keys)
		}
		if own := builtin.UsersVariables(builtin.Extended(input.Class)); slices.Contains(own, "files") != (test.variable != "") {
			t.Errorf("%+v: the user's variables are %q", test, own)
		}
	}
	later := builtinInput(t, builtin.Hosts, files, "")
	later.Class.Spec.Patches = append(later.Class.Spec.Patches, parsed[clusterv1.ClusterClassPatch](t, patchOf(selectWorkers, ownFiles)))
	if _, err := compute(t, later); !errors.Is(err, errEditedClass) {
		t.Errorf("a later patch replaces the files: %v", err)
	}
}

func TestRestrictedClassGainsNothing(t *testing.T) {
	for edit, gains := range map[string]bool{"default": true, "limit": false, "removal": false} {
		input := asReleased(t, builtinInput(t, builtin.Hosts, "kubeletConfig: {maxPods: 9}", ""), "", "")
		at := slices.IndexFunc(input.Class.Spec.Variables, func(v clusterv1.ClusterClassVariable) bool { return v.Name == "kubeletFlags" })
		switch edit {
		case "default":
			input.Class.Spec.Variables[at].Schema.OpenAPIV3Schema.Default = &clusterv1.JSON{Raw: []byte(`{"v":"2"}`)}
		case "limit":
			input.Class.Spec.Variables[at].Schema.OpenAPIV3Schema.MaxProperties = new(int64(0))
		case "removal":
			input.Class.Spec.Variables = slices.Delete(input.Class.Spec.Variables, at, at+1)
		}
		if _, err := compute(t, input); (err == nil) != gains || !gains && !strings.Contains(fmt.Sprint(err), "no such variable") {
			t.Errorf("after a %s: %v", edit, err)
		}
	}
}

func TestLargestFilesFitTheBudget(t *testing.T) {
	var files []string
	for i := range 50 {
		files = append(files, fmt.Sprintf(`{path: /%d, content: "%s"}`, i, strings.Repeat("a: [b], ", 81)))
	}
	input := builtinInput(t, builtin.Hosts, "files: ["+strings.Join(files, ",")+"]", "")
	groups := &input.Cluster.Spec.Topology.Workers.MachineDeployments
	for i := range 48 {
		*groups = append(*groups, parsed[clusterv1.MachineDeploymentTopology](t,
			fmt.Sprintf(`{name: g%d, class: worker, variables: {overrides: [{name: sysctls, value: {a.b: %[1]d}}]}}`, i)))
	}
	mustCompute(t, input)
	if _, err := compute(t, builtinInput(t, builtin.Hosts, `files: [{path: /a, content: `+strings.Repeat("x", 70000)+`}]`, "")); !errors.Is(err, errTooLarge) {
		t.Errorf("a large file: %v", err)
	}
}
