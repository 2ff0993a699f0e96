// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/json"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
)

func fromYAML(t *testing.T, text string) (value any) {
	t.Helper()
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte("{kind: Value, value: "+text+"}"), object); err != nil {
		t.Fatal(err)
	}
	return object.Object["value"]
}

// withVariable returns a change of the example's class: it adds a variable named extra that all workers use, or removes it.
func withVariable(t *testing.T, schema string) func(map[string]any) {
	return func(spec map[string]any) {
		if spec["variables"], spec["patches"] = spec["variables"].([]any)[:3:3], spec["patches"].([]any)[:3:3]; schema != "" {
			spec["variables"] = append(spec["variables"].([]any), fromYAML(t, "{name: extra, required: false, schema: {openAPIV3Schema: "+schema+"}}"))
			withWorkersPatch(t, "{op: add, path: /spec/template/spec/preKubeadmCommands, valueFrom: {template: '[{{ toJson .extra | quote }}]'}}")(spec)
		}
	}
}

func withWorkersPatch(t *testing.T, operations string) func(map[string]any) {
	return func(spec map[string]any) {
		spec["patches"] = append(spec["patches"].([]any)[:3:3], fromYAML(t, `{name: extra, definitions: [{jsonPatches: [`+operations+`],
			selector: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, matchResources: {machineDeploymentClass: {names: [worker]}}}}]}`))
	}
}

func (s *Simulator) storedVariable(name string) string {
	variables, _, _ := unstructured.NestedSlice(s.Store.All(clusterGroupKind)[0].Object, "spec", "topology", "variables")
	for _, variable := range variables {
		if variable := variable.(map[string]any); variable["name"] == name {
			text, _ := json.Marshal(variable["value"])
			return string(text)
		}
	}
	return ""
}

func TestClustersKeepDefaults(t *testing.T) {
	s := topologySimulator(t)
	class := func(schema string) func() {
		return func() { s.edit(t, "ClusterClass", "classes", "small", withVariable(t, schema)) }
	}
	cluster := func(variables string) func() {
		return func() {
			s.edit(t, "Cluster", "default", "one", set(fromYAML(t, "[{name: registry, value: registry.example.com}"+variables+"]"), "topology", "variables"))
		}
	}
	disk := func(size string) string {
		return "{type: object, default: {}, properties: {name: {type: string}" + size + "}}"
	}
	ports := func(port string) string {
		return "{type: array, items: {type: object, properties: {port: {type: integer, default: " + port + "}}}}"
	}
	for _, step := range []struct {
		name     string
		change   func()
		value    string
		replaces bool
		blocked  string
	}{
		{"a new variable", class("{type: string, default: north}"), `"north"`, true, ""},
		{"another default", class("{type: string, default: south}"), `"north"`, false, ""},
		{"an apply replaces the list of variables", cluster(""), `"north"`, false, ""},
		{"the class refuses the stored default", class("{type: string, default: east, enum: [east, west]}"), `"east"`, true, ""},
		{"the user's value", cluster(", {name: extra, value: west}"), `"west"`, true, ""},
		{"the class refuses the user's value", class("{type: string, default: east, enum: [east]}"), `"west"`, false, "extra: supported values"},
		{"the user removes it", cluster(""), `"east"`, true, ""},
		{"the class removes the variable", class(""), "", true, ""},
		{"a list as the default", class("{type: array, default: [a], items: {type: string}}"), `["a"]`, true, ""},
		{"the class refuses that list", class("{type: array, default: [b], items: {type: string, enum: [b]}}"), `["b"]`, true, ""},
		{"the class removes the list", class(""), "", true, ""},
		{"a default of a field", class(disk(", size: {type: integer, default: 20}")), `{"size":20}`, true, ""},
		{"beside the user's field", cluster(", {name: extra, value: {name: a}}"), `{"name":"a","size":20}`, true, ""},
		{"another default of the field", class(disk(", size: {type: integer, default: 30}")), `{"name":"a","size":20}`, false, ""},
		{"defaults in items", class(ports("80")), `{"name":"a","size":20}`, false, "must be of type array"},
		{"stay out of the user's list", cluster(", {name: extra, value: [{}]}"), `[{}]`, true, ""},
		{"and are kept too", class(ports("81")), `[{}]`, false, ""},
		{"the user states the default", cluster(", {name: extra, value: [{port: 80}]}"), `[{"port":80}]`, false, ""},
		{"and leaves it to the class again", cluster(", {name: extra, value: [{}]}"), `[{}]`, true, ""},
		{"the object again", class(disk("")), `[{}]`, false, "extra: must be of type object"},
		{"with the user's field", cluster(", {name: extra, value: {name: a}}"), `{"name":"a"}`, true, ""},
		{"a new field", class(disk(", size: {type: integer, default: 30}")), `{"name":"a","size":30}`, true, ""},
		{"the class removes the field", class(disk("")), `{"name":"a"}`, true, ""},
		{"an immutable variable", class("{type: object, properties: {name: {type: string}}, x-kubernetes-validations: [{rule: self == oldSelf, message: immutable}]}"), `{"name":"a"}`, false, ""},
		{"the user changes it", cluster(", {name: extra, value: {name: b}}"), `{"name":"b"}`, false, "extra: immutable"},
		{"the user takes that back", cluster(", {name: extra, value: {name: a}}"), `{"name":"a"}`, false, ""},
	} {
		before := len(s.Actions())
		step.change()
		condition, replaces := s.topologyCondition(t), len(s.machineActionsSince(before)) > 0
		if got := s.storedVariable("extra"); got != step.value || replaces != step.replaces || !strings.Contains(condition, step.blocked) || strings.HasPrefix(condition, "True") != (step.blocked == "") {
			t.Fatalf("%s: the value is %s, want %s; machines are replaced: %t; %s", step.name, got, step.value, replaces, condition)
		}
	}
}

func TestEqualEffectReplacesNothing(t *testing.T) {
	s := topologySimulator(t)
	flags := func(list, more string) func(map[string]any) {
		return func(spec map[string]any) {
			withWorkersPatch(t, "{op: add, path: /spec/template/spec/joinConfiguration/nodeRegistration, value: {kubeletExtraArgs: ["+list+"]"+more+"}}")(spec)
			spec["patches"] = append(spec["patches"].([]any), fromYAML(t, `{name: flags, definitions: [{
				selector: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, matchResources: {controlPlane: true}},
				jsonPatches: [{op: add, path: /spec/template/spec/kubeadmConfigSpec/clusterConfiguration/apiServer/extraArgs, value: [`+list+`]}]}]}`))
		}
	}
	const a, b = `{name: a, value: "1"}`, `{name: b, value: "2"}`
	s.edit(t, "ClusterClass", "classes", "small", flags(a+","+b, ""))
	reordered := flags(b+","+a, ", imagePullPolicy: IfNotPresent")
	if text := s.classPreview(t, s.dryRunOf(classGroupKind, func(class map[string]any) { reordered(class["spec"].(map[string]any)) })); !strings.Contains(text, "replaces no machine") {
		t.Errorf("the preview of another order is:\n%s", text)
	}
	before := len(s.Actions())
	if s.edit(t, "ClusterClass", "classes", "small", reordered); len(s.machineActionsSince(before)) > 0 {
		t.Errorf("another order replaces machines: %q", s.machineActionsSince(before))
	}
	if s.edit(t, "ClusterClass", "classes", "small", flags(b, "")); len(s.machineActionsSince(before)) == 0 {
		t.Error("a removed flag replaces no machine")
	}
}

func TestClustersOutliveTheirClassFile(t *testing.T) {
	s := topologySimulator(t)
	before := len(s.Actions())
	for _, object := range readManifests(t, "../model/topology/testdata/class.yaml") {
		if object.GetNamespace() == "classes" {
			if err := s.Store.Delete(t.Context(), object); err != nil {
				t.Fatal(err)
			}
		}
	}
	s.run(t)
	if condition := s.topologyCondition(t); !strings.HasPrefix(condition, "True") || !s.summary(t, "Cluster default/one").Settled || len(s.machineActionsSince(before)) > 0 {
		t.Fatalf("TopologyReconciled is %q; machines: %q", condition, s.machineActionsSince(before))
	}
	s.edit(t, "Cluster", "default", "one", set("v1.37.4", "topology", "version"))
	if condition := s.topologyCondition(t); !strings.HasPrefix(condition, "True") || len(s.machineActionsSince(before)) == 0 {
		t.Errorf("no upgrade: %s", condition)
	}
}

func TestForecastFindsMistakesOfClasses(t *testing.T) {
	s := topologySimulator(t)
	class := s.dryRunOf(classGroupKind, func(class map[string]any) {
		withWorkersPatch(t, "{op: add, path: /spec/template/spec/format, valueFrom: {variable: registry}}")(class["spec"].(map[string]any))
		set(fromYAML(t, "[v1.35.0, v1.37.3]"), "spec", "kubernetesVersions")(class)
	})
	options := forecastOptions(t, s, nil)
	options.Controllers = append(options.Controllers, newController(clusterclass.Controller()), newController(clustertopology.Controller()))
	options.DryRuns, options.Source.Namespaces = []DryRunResult{class}, []string{"default"}
	whole, err := RunForecast(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{whole.Text(), s.classPreview(t, class)} {
		if !strings.Contains(text, "kubernetesVersions has v1.37.3 after v1.35.0") || !strings.Contains(text, "spec.format: Unsupported value") || strings.Contains(text, "registry.example.com") {
			t.Errorf("want the mistake, and the refusal without the value of the variable:\n%s", text)
		}
	}
	s.edit(t, "ClusterClass", "classes", "small", set(fromYAML(t, "[v1.35.0, v1.37.3]"), "kubernetesVersions"))
	conditions, _ := json.Marshal(s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: "ClusterClass"})[0].Object["status"].(map[string]any)["conditions"])
	if !strings.Contains(string(conditions), `"reason":"HasMistakes","status":"False","type":"Valid"`) {
		t.Errorf("the conditions of the class are %s", conditions)
	}
}
