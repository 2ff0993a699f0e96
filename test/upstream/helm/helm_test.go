// SPDX-License-Identifier: Apache-2.0

// Package helm tests the Helm chart in deploy/helm with the helm command, whose module this module contains. The first run
// compiles it, which takes minutes.
package helm

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"
)

const chart = "../../../deploy/helm/slipway"

// helmPath is the helm command.
var helmPath string

// TestMain builds the helm command before the time limit of the tests begins. Unlike go build, go run keeps it in the build cache.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "slipway-helm-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	helmPath = filepath.Join(dir, "helm")
	code := 1
	if output, err := exec.Command("go", "run", "-exec", "cp", "helm.sh/helm/v3/cmd/helm", helmPath).CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "build helm: %v\n%s", err, output)
	} else {
		code = m.Run()
	}
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

// runHelm runs the helm command without the configuration of this machine's user.
func runHelm(t *testing.T, arguments ...string) (stdout, stderr string, err error) {
	t.Helper()
	home := t.TempDir()
	command := exec.Command(helmPath, arguments...)
	command.Env = append(os.Environ(), "HELM_CONFIG_HOME="+home, "HELM_CACHE_HOME="+home, "HELM_DATA_HOME="+home, "KUBECONFIG="+filepath.Join(home, "none"))
	var output, problems bytes.Buffer
	command.Stdout, command.Stderr = &output, &problems
	err = command.Run()
	return output.String(), problems.String(), err
}

// render returns the chart's objects by kind and name.
func render(t *testing.T, values ...string) map[string]any {
	t.Helper()
	arguments := []string{"template", "slipway", chart, "--namespace", "kube-system", "--kube-version", "v1.37.0"}
	for _, value := range values {
		arguments = append(arguments, "--set", value)
	}
	text, problems, err := runHelm(t, arguments...)
	if err != nil {
		t.Fatalf("helm %s: %v\n%s", strings.Join(arguments, " "), err, problems)
	}
	return parse(t, text)
}

// parse returns the objects of a YAML stream by kind and name.
func parse(t *testing.T, text string) map[string]any {
	t.Helper()
	objects := map[string]any{}
	for document := range strings.SplitSeq("\n"+text, "\n---\n") {
		var object map[string]any
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatalf("%v in:\n%s", err, document)
		}
		if len(object) == 0 {
			continue
		}
		metadata, _ := object["metadata"].(map[string]any)
		key := fmt.Sprintf("%v %v", object["kind"], metadata["name"])
		if _, double := objects[key]; double {
			t.Errorf("%s is rendered twice", key)
		}
		objects[key] = object
	}
	return objects
}

// With its default values the chart installs the objects of deploy/kustomization.yaml.
func TestChartEqualsManifests(t *testing.T) {
	list, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), "../../../deploy")
	if err != nil {
		t.Fatal(err)
	}
	text, err := list.AsYaml()
	if err != nil {
		t.Fatal(err)
	}
	want, got := parse(t, string(text)), render(t)
	definitions := 0
	for key, object := range got {
		if !strings.HasPrefix(key, "CustomResourceDefinition ") {
			continue
		}
		definitions++
		metadata := object.(map[string]any)["metadata"].(map[string]any)
		annotations := metadata["annotations"].(map[string]any)
		if annotations["helm.sh/resource-policy"] != "keep" {
			t.Errorf("helm uninstall would delete %s with all its objects", key)
		}
		if delete(annotations, "helm.sh/resource-policy"); len(annotations) == 0 {
			delete(metadata, "annotations")
		}
	}
	if definitions == 0 {
		t.Error("the chart has no CRDs")
	}
	for key := range want {
		if diff := cmp.Diff(want[key], got[key]); diff != "" {
			t.Errorf("%s differs from deploy/kustomization.yaml (-kustomize +helm):\n%s", key, diff)
		}
		delete(got, key)
	}
	for key := range got {
		t.Errorf("deploy/kustomization.yaml has no %s", key)
	}
}

// The component of Kustomize removes the rights in all namespaces, as the value namespaces does.
func TestNamespacesComponent(t *testing.T) {
	source, err := filepath.Abs("../../../deploy")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	relative, err := filepath.Rel(folder, source)
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("resources: [%[1]s]\ncomponents: [%[1]s/components/namespaces, %[1]s/components/without-charts]\n", relative)
	if err := os.WriteFile(filepath.Join(folder, "kustomization.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	list, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), folder)
	if err != nil {
		t.Fatal(err)
	}
	result, err := list.AsYaml()
	if err != nil {
		t.Fatal(err)
	}
	objects := parse(t, string(result))
	if strings.Contains(string(result), "listKind: Helm") {
		t.Error("the component without-charts leaves a CRD of charts")
	}
	for _, name := range []string{"slipway-controllers", "slipway-controllers-own"} {
		if objects["ClusterRoleBinding "+name] != nil {
			t.Errorf("ClusterRoleBinding %s is left", name)
		}
	}
	if objects["ClusterRoleBinding slipway-controllers-cluster"] == nil || !strings.Contains(string(result), "- --namespaces=team-a,team-b\n") || strings.Contains(string(result), "- --share\n") {
		t.Errorf("the controllers are not limited to the namespaces:\n%v", objects["Deployment slipway-controllers"])
	}
}

func TestLint(t *testing.T) {
	if output, problems, err := runHelm(t, "lint", "--strict", "--namespace", "kube-system", chart); err != nil {
		t.Errorf("%v\n%s%s", err, output, problems)
	}
}

func TestValues(t *testing.T) {
	for name, test := range map[string]struct {
		values []string
		want   []string // parts of the Deployment
		absent []string // parts that it does not have
		gone   string   // an object that is not rendered
		crds   bool     // the values affect the CRDs, which take seconds to render
	}{
		"socket": {
			values: []string{"docker.socket=/run/docker.sock", "docker.socketGroup=999"},
			want:   []string{"path: /run/docker.sock", "type: Socket", "- 999\n", "value: unix:///var/run/docker.sock"},
		},
		"group of root": {
			values: []string{"docker.socket=/run/docker.sock", "docker.socketGroup=0"},
			want:   []string{"supplementalGroups:\n        - 0\n"},
		},
		"remote engine": {
			values: []string{"docker.host=tcp://docker.example.com:2376", "docker.tlsSecret=docker-client"},
			want:   []string{"value: tcp://docker.example.com:2376", "secretName: docker-client", "name: DOCKER_TLS_VERIFY"},
			absent: []string{"hostPath"},
		},
		"one process works": {values: []string{"share=false"}, absent: []string{"--share"}, gone: "ValidatingAdmissionPolicy slipway-controllers"},
		"no charts": {
			values: []string{"controllers.charts=false"}, want: []string{"- --disable=charts\n"},
			gone: "CustomResourceDefinition helmchartproxies.addons.cluster.x-k8s.io", crds: true,
		},
		"some namespaces": {
			values: []string{"namespaces={team-a}"}, want: []string{"- --namespaces=team-a\n"}, absent: []string{"--share"},
			gone: "ClusterRoleBinding slipway-controllers",
		},
		"no metrics":          {values: []string{"metrics.enabled=false"}, absent: []string{"--metrics-bind-address"}, gone: "Service slipway-controllers-metrics"},
		"CRDs by another way": {values: []string{"crds.install=false"}, gone: "CustomResourceDefinition clusters.cluster.x-k8s.io", crds: true},
		"arguments": {
			crds:   true,
			values: []string{"controllers.runawayLimit=0", "controllers.defaultNetwork=false", "controllers.inMemoryClusters=true", "controllers.debug=true", "extraArgs={--profiler-address=127.0.0.1:6060}"},
			want:   []string{"- --runaway-limit=0\n", "- --default-network=false\n", "- --in-memory-clusters\n", "- --debug\n", "- --profiler-address=127.0.0.1:6060\n"},
		},
		"scheduling": {
			values: []string{"nodeSelector.role=management", "tolerations[0].operator=Exists", "priorityClassName=system-cluster-critical", "replicas=5", "image.repository=registry.example.com/slipway", "image.tag=v1"},
			want:   []string{"role: management", "operator: Exists", "priorityClassName: system-cluster-critical", "replicas: 5", "image: registry.example.com/slipway:v1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if !test.crds {
				test.values = append(test.values, "crds.install=false")
			}
			objects := render(t, test.values...)
			text, err := yaml.Marshal(objects["Deployment slipway-controllers"])
			if err != nil {
				t.Fatal(err)
			}
			for _, part := range test.want {
				if !strings.Contains(string(text), part) {
					t.Errorf("the Deployment lacks %q:\n%s", part, text)
				}
			}
			for _, part := range test.absent {
				if strings.Contains(string(text), part) {
					t.Errorf("the Deployment has %q:\n%s", part, text)
				}
			}
			if objects[test.gone] != nil {
				t.Errorf("%s is rendered", test.gone)
			}
		})
	}
}

// Each mistake is refused with the next step.
func TestInvalidValues(t *testing.T) {
	for name, test := range map[string]struct {
		arguments []string
		want      string
	}{
		"namespace":          {[]string{"--namespace", "default"}, "add --namespace kube-system"},
		"socket, no group":   {[]string{"--set", "docker.socket=/run/docker.sock"}, "stat -c %g /run/docker.sock"},
		"two engines":        {[]string{"--set", "docker.socket=/run/docker.sock,docker.socketGroup=1,docker.host=tcp://a:1"}, "not both"},
		"certificates alone": {[]string{"--set", "docker.tlsSecret=a"}, "docker.host"},
		"typing error":       {[]string{"--set", "replica=3"}, "replica"},
		"not a number":       {[]string{"--set", "replicas=many"}, "replicas"},
		"address of ssh":     {[]string{"--set", "docker.host=ssh://a"}, "host"},
		"no namespace":       {[]string{"--set", "namespaces={Team A}"}, "namespaces"},
		"old Kubernetes":     {[]string{"--kube-version", "v1.33.4"}, "kubeVersion"},
	} {
		arguments := append([]string{"template", "slipway", chart, "--namespace", "kube-system", "--kube-version", "v1.37.0"}, test.arguments...)
		if _, problems, err := runHelm(t, arguments...); err == nil || !strings.Contains(problems, test.want) {
			t.Errorf("%s: %v, %q; want %q", name, err, problems, test.want)
		}
	}
}
