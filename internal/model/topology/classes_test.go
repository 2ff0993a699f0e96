// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/test/cputime"
)

const (
	selectWorkers        = `{apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate, matchResources: {machineDeploymentClass: {names: [worker]}}}`
	selectInfrastructure = `{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DockerClusterTemplate, matchResources: {infrastructureCluster: true}}`
)

func parsed[T any](t testing.TB, text string) (value T) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(text), &value); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return value
}

// exampleWith returns the example with one more variable, named v, and one more patch. Empty arguments add nothing.
func exampleWith(t testing.TB, schema, value, patch string) Input {
	t.Helper()
	input := readInput(t, "testdata/class.yaml")
	if schema != "" {
		input.Class.Spec.Variables = append(input.Class.Spec.Variables, parsed[clusterv1.ClusterClassVariable](t, "{name: v, schema: {openAPIV3Schema: "+schema+"}}"))
	}
	if value != "" {
		input.Cluster.Spec.Topology.Variables = append(input.Cluster.Spec.Topology.Variables, parsed[clusterv1.ClusterVariable](t, "{name: v, value: "+value+"}"))
	}
	if patch != "" {
		input.Class.Spec.Patches = append(input.Class.Spec.Patches, parsed[clusterv1.ClusterClassPatch](t, patch))
	}
	return input
}

func patchOf(selector, operations string) string {
	return "{name: extra, definitions: [{selector: " + selector + ", jsonPatches: [" + operations + "]}]}"
}

func commandsFrom(template string) string {
	return patchOf(selectWorkers, fmt.Sprintf("{op: add, path: /spec/template/spec/preKubeadmCommands, valueFrom: {template: %q}}", template))
}

// textAt returns a field as JSON; null if it is missing.
func textAt(object *unstructured.Unstructured, path string) string {
	value, _, _ := unstructured.NestedFieldNoCopy(object.Object, strings.Split(path, ".")...)
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // it came from JSON
	return strings.TrimSpace(text.String())
}

func TestResultsOfPatches(t *testing.T) {
	const commands, add = "preKubeadmCommands", "{op: add, path: /spec/template/spec/"
	for _, test := range []struct{ name, schema, value, patch, field, want, warning string }{
		{"an integer and a fraction", "{type: integer}", "40", commandsFrom(`[a{{ gt .v 0.0 }}, a{{ gt .v 0 }}]`), commands, `["atrue","atrue"]`, ""},
		{"a template without output", "{type: string}", "", commandsFrom(`{{ if .v }}[a]{{ end }}`), commands, "null", ""},
		{"it removes a value", "", "", patchOf(selectWorkers, add+"joinConfiguration, valueFrom: {template: '# none'}}"), "joinConfiguration", "null", ""},
		{"a list that stays empty", "", "", patchOf(selectWorkers, add+"files, value: []}"), "files", "null", ""},
		{"a list that is filled", "", "", patchOf(selectWorkers, add+"files, value: []}, "+add+"files/-, value: {path: /a, owner: ''}}"), "files", `[{"path":"/a"}]`, ""},
		{"an empty list with a meaning", "", "", patchOf(selectWorkers, add+"joinConfiguration/nodeRegistration, value: {taints: []}}"), "joinConfiguration", `{"nodeRegistration":{"taints":[]}}`, ""},
		{"a missing variable", "{type: string}", "", commandsFrom(`[echo {{ .v }}]`), commands, `["echo <no value>"]`, "uses a variable that has no value"},
		{"a condition in YAML", "", "", strings.Replace(commandsFrom("[a]"), "{name: extra,", "{name: extra, enabledIf: 'True',", 1), commands, `["a"]`, ""},
		{"the labels of the objects", "", "", commandsFrom(`[{{ index .builtin.machineDeployment.metadata.labels "topology.cluster.x-k8s.io/deployment-name" }}, ` +
			`{{ index .builtin.cluster.metadata.labels "cluster.x-k8s.io/cluster-name" }}]`), commands, `["a","one"]`, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			input := exampleWith(t, test.schema, test.value, test.patch)
			objects := mustCompute(t, input)
			if got := textAt(objects.Workers[0].Bootstrap, "spec.template.spec."+test.field); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
			if got := strings.Join(objects.Warnings, "; "); !strings.Contains(got, test.warning) || (got == "") != (test.warning == "") {
				t.Errorf("warnings are %q, want %q", got, test.warning)
			}
			checkStable(t, input, objects)
		})
	}
}

func TestPatchAddsSpec(t *testing.T) {
	input := exampleWith(t, "", "", patchOf(selectInfrastructure,
		"{op: add, path: /spec, value: {template: {spec: {}}}}, {op: add, path: /spec/template/spec/loadBalancer/imageTag, valueFrom: {variable: builtin.cluster.name}}"))
	delete(input.Templates[input.Class.Spec.Infrastructure.TemplateRef].Object, "spec")
	if got := textAt(mustCompute(t, input).Infrastructure, "spec"); got != `{"loadBalancer":{"imageTag":"one"}}` {
		t.Errorf("spec is %s", got)
	}
}

func TestHealthChecksOfClassAndCluster(t *testing.T) {
	const ofClass = `{"unhealthyNodeConditions":[{"status":"False","timeoutSeconds":300,"type":"Ready"}]}`
	for own, want := range map[string]string{
		"{checks: {nodeStartupTimeoutSeconds: 90}}": `1 {"nodeStartupTimeoutSeconds":90}`,
		"{remediation: {maxInFlight: 3}}":           "3 " + ofClass,
		"{enabled: true}":                           "1 " + ofClass,
	} {
		input := exampleWith(t, "", "", "")
		input.Cluster.Spec.Topology.Workers.MachineDeployments[0].HealthCheck = parsed[clusterv1.MachineDeploymentTopologyHealthCheck](t, own)
		workers := mustCompute(t, input).Workers[0]
		if got := textAt(workers.Object, "spec.remediation.maxInFlight") + " " + textAt(workers.HealthCheck, "spec.checks"); got != want {
			t.Errorf("%s: got %s, want %s", own, got, want)
		}
	}
}

func TestWarnings(t *testing.T) {
	for want, change := range map[string]func(*clusterv1.ClusterClassSpec, *clusterv1.Topology){
		"MachineDeployment a has no health check although it is enabled": func(class *clusterv1.ClusterClassSpec, cluster *clusterv1.Topology) {
			class.Workers.MachineDeployments[0].HealthCheck = clusterv1.MachineDeploymentClassHealthCheck{}
			cluster.Workers.MachineDeployments[0].HealthCheck.Enabled = new(true)
		},
		"does not list v1.37.3": func(class *clusterv1.ClusterClassSpec, _ *clusterv1.Topology) {
			class.KubernetesVersions = []string{"v1.37.2"}
		},
		"MachineDeployment a has annotations for the autoscaler": func(class *clusterv1.ClusterClassSpec, _ *clusterv1.Topology) {
			class.Workers.MachineDeployments[0].Metadata.Annotations[clusterv1.AutoscalerMinSizeAnnotation] = "1"
		},
	} {
		input := exampleWith(t, "", "", "")
		change(&input.Class.Spec, &input.Cluster.Spec.Topology)
		if got := mustCompute(t, input).Warnings; len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("warnings are %q, want %q", got, want)
		}
	}
}

func TestControlPlaneOfOlderContract(t *testing.T) {
	input := exampleWith(t, "", "", "")
	class := &input.Class.Spec.ControlPlane
	input.Templates[class.TemplateRef].Contract = contract.V1Beta1
	class.ReadinessGates = []clusterv1.MachineReadinessGate{{ConditionType: "StorageReady"}}
	class.Taints = parsed[[]clusterv1.MachineTaint](t, "[{key: core, effect: NoSchedule, propagation: Always}]")
	controlPlane := mustCompute(t, input).ControlPlane
	for field, want := range map[string]string{
		"readinessGates": `[{"conditionType":"StorageReady"}]`, "taints": `[{"effect":"NoSchedule","key":"core","propagation":"Always"}]`, "nodeDrainTimeout": `"1m0s"`, "spec": "null",
	} {
		if got := textAt(controlPlane, "spec.machineTemplate."+field); got != want {
			t.Errorf("%s is %s, want %s", field, got, want)
		}
	}
}

func TestLongNamesAreShortened(t *testing.T) {
	input := exampleWith(t, "", "", "")
	input.Class.Spec.Workers.MachineDeployments[0].Naming.Template = strings.Repeat("x", 70) + "-{{ .machineDeployment.topologyName }}"
	if name := mustCompute(t, input).Workers[0].Object.GetName(); len(name) != 63 {
		t.Errorf("the name is %s", name)
	}
}

func TestVersionWithoutV(t *testing.T) {
	input := exampleWith(t, "", "", commandsFrom("[{{ .builtin.cluster.topology.version }}]"))
	input.Cluster.Spec.Topology.Version = "1.34.8"
	objects := mustCompute(t, input)
	got := textAt(objects.ControlPlane, "spec.version") + textAt(objects.Workers[0].Object, "spec.template.spec.version") + textAt(objects.Workers[0].Bootstrap, "spec.template.spec.preKubeadmCommands")
	if got != `"v1.34.8""v1.34.8"["v1.34.8"]` {
		t.Errorf("versions are %s", got)
	}
}

func TestErrorsShowNoSecret(t *testing.T) {
	const secret = "hunter2"
	rule := func(fields string) string { return "{type: string, x-kubernetes-validations: [{" + fields + "}]}" }
	for _, test := range []struct{ schema, value, patch, want string }{
		{"{type: string, format: password, maxLength: 3}", secret, "", "v: may not be more than 3"},
		{"", secret, "", "v: the class has no such variable"},
		{"{type: string, pattern: ^a}", secret, "", "v: should match '^a'"},
		{"{type: string, format: ipv4}", secret, "", "v: must be of type ipv4"},
		{"{type: string, enum: [a]}", secret, "", `v: supported values: "a"`},
		{"{type: integer}", secret, "", "v: must be of type integer"},
		{"{type: array, items: {type: string}, uniqueItems: true}", "[hunter2, hunter2]", "", "v: "},
		{"{type: object, properties: {a: {type: string, minLength: 20}}}", "{a: hunter2}", "", "v.a: should be at least 20"},
		{rule(`rule: "self == 'a'", messageExpression: "'not ' + self"`), secret, "", "v: failed rule: self == 'a'"},
		{rule(`rule: "{'a': true}[self]"`), secret, "", "v: cannot evaluate the rule"},
		{rule(`rule: "'a'.matches(self)"`), "'hunter2('", "", "v: cannot evaluate the rule"},
		{"{type: string}", "'hunter2: b: c'", commandsFrom("login {{ .v }}"), "not valid YAML"},
		{"{type: string}", "'*hunter2'", commandsFrom("{{ .v }}"), "not valid YAML"},
		{"{type: integer, maximum: 4}", "4000", "", "v = 4000: should be less than or equal to 4"},
	} {
		_, err := compute(t, exampleWith(t, test.schema, test.value, test.patch))
		if text := fmt.Sprint(err); strings.Contains(text, secret) || !strings.Contains(text, test.want) {
			t.Errorf("%s: error is %q, want %q", test.schema, text, test.want)
		}
	}
	objects := mustCompute(t, exampleWith(t, "{type: string}", secret, commandsFrom("[echo, login {{ .v | b64enc }}]")))
	if got := strings.Join(objects.Secrets, ","); !strings.Contains(got, secret) || !strings.Contains(got, "login aHVudGVyMg==") || strings.Contains(got, "echo") {
		t.Errorf("the secrets are %s", got)
	}
}

func TestValidationIsLimited(t *testing.T) {
	long, many := strings.Repeat("a", 500_000), "["+strings.Repeat("{},", 5000)+"]"
	for name, test := range map[string][2]string{
		"a pattern":           {"{type: string, pattern: '(a?){1000}b'}", long},
		"a pattern in a rule": {`{type: string, x-kubernetes-validations: [{rule: "self.matches('(a?){1000}b')"}]}`, long},
		"defaults of items":   {"{type: array, items: {type: object, properties: {a: {type: string, default: " + long + "}}}}", many},
		"nested defaults": {"{type: array, default: " + many + ", items: {type: object, properties: {a: {type: array, default: " + many +
			", items: {type: object, properties: {b: {type: string, default: b}}}}}}}", ""},
	} {
		input := exampleWith(t, test[0], test[1], "")
		var err error
		took := cputime.Of(func() {
			_, err = compute(t, input)
			SchemaErrors(input.Class)
			Mistakes(input.Class)
		})
		if !strings.Contains(fmt.Sprint(err), "takes too long") || took > 2*time.Second {
			t.Errorf("%s: after %s: %v", name, took, err)
		}
	}
}

func TestMistakes(t *testing.T) {
	const operation = "{op: add, path: /spec/a, value: 1}"
	variable := func(name string) string {
		return patchOf(selectWorkers, "{op: add, path: /spec/a, valueFrom: {variable: '"+name+"'}}")
	}
	for _, test := range []struct{ schema, patch, want string }{
		{"", "", ""},
		{"", variable("limits.ports[0].number"), ""},
		{"", variable("builtin.cluster.network.pods[0]"), ""},
		{"", patchOf(strings.Replace(selectWorkers, "v1beta2", "v1beta1", 1), operation), ""},
		{"", patchOf(strings.Replace(selectWorkers, "[worker]", "[worker, workers]", 1), operation), `machineDeploymentClass "workers" selects nothing`},
		{"", patchOf(strings.Replace(selectWorkers, "ConfigTemplate", "Config", 1), operation), "no such class of workers has a KubeadmConfig of bootstrap"},
		{"", patchOf(strings.Replace(selectWorkers, "v1beta2", "v1alpha4", 1), operation), "KubeadmConfigTemplate of bootstrap.cluster.x-k8s.io/v1alpha4"},
		{"", patchOf(strings.Replace(selectInfrastructure, "Docker", "Dev", 1), operation), "but the class has a DockerClusterTemplate"},
		{"", patchOf(strings.Replace(selectInfrastructure, "infrastructureCluster", "controlPlane", 1), operation), "which has no such template"},
		{"", patchOf(strings.Replace(selectInfrastructure, "true", "false", 1), operation), "selects nothing"},
		{"", commandsFrom("{{ if }}"), "parse valueFrom.template"},
		{"", strings.Replace(commandsFrom("a"), "{name: extra,", "{name: extra, enabledIf: '{{ now }}',", 1), "parse enabledIf"},
		{"", strings.Replace(commandsFrom("a"), "extra", "image", 1), "two patches have this name"},
		{"", patchOf(selectWorkers, "{op: add, path: /metadata/name, value: a}"), "must start with /spec"},
		{"", patchOf(selectWorkers, "{op: add, path: /spec/a}"), "set exactly one of"},
		{"", variable("limit.pods"), "the class has no variable limit"},
		{"", variable("builtin.cluster.nam"), "no built-in variable"},
		{"{type: string, x-kubernetes-validations: [{rule: self.a > 1}]}", "", `variable v: rule "self.a > 1"`},
		{"{type: object, properties: {a: {type: integer, default: b}}}", "", "default violates its schema"},
		{"{type: object, properties: {a: {type: int}}}", "", `variable v: there is no type "int"`},
		{"{type: object, properties: {a: {type: string}}, additionalProperties: {type: string}}", "", "properties and additionalProperties exclude each other"},
		{"{type: object, properties: {a: {type: string}}, x-kubernetes-validations: [{rule: 'true', fieldPath: .a}]}", "", ""},
		{"{type: object, properties: {a: {type: string}}, x-kubernetes-validations: [{rule: 'true', fieldPath: .b}]}", "", "fieldPath .b names no field"},
		{"{type: array, items: {type: string, x-metadata: {labels: {'a b': c}}}}", "", `variables[v].x-metadata.labels: Invalid value: "a b"`},
		{"{type: integer, example: a}", "", "variable v: an example or a value of enum"},
		{"{type: object, properties: {a: {type: integer, enum: [b]}}}", "", "variable v: an example or a value of enum"},
		{"{type: string, x-kubernetes-validations: [{rule: 'true', messageExpression: '1'}]}", "", "messageExpression must evaluate to a string"},
	} {
		got := strings.Join(Mistakes(exampleWith(t, test.schema, "", test.patch).Class), "; ")
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s%s: got %q, want %q", test.schema, test.patch, got, test.want)
		}
	}
	class := exampleWith(t, "", "", "").Class
	class.Spec.KubernetesVersions, class.Spec.ControlPlane.Naming.Template = []string{"v1.35.0", "v1.37.0"}, "CP-{{ .random }}"
	class.Spec.ControlPlane.Metadata.Labels["a"] = "b c"
	class.Spec.Workers.MachineDeployments[0].HealthCheck.Remediation.TriggerIf.UnhealthyLessThanOrEqualTo = new(intstr.FromString("many"))
	if got := Mistakes(class); len(got) != 4 {
		t.Errorf("got %q, want mistakes in the name, a label, the threshold and the versions", got)
	}
}

// Clusters of rules 1 have a control plane without the annotation.
func TestEarlierRulesKeepMachines(t *testing.T) {
	for template, differs := range map[string]bool{
		"[a]": false, "{{ keys .builtin.machineDeployment.metadata.labels | toJson }}": true, `[a{{ kindIs "float64" (index .builtin.machineDeployment "replicas") }}]`: true,
	} {
		input := exampleWith(t, "", "", commandsFrom(template))
		input.Versions.ControlPlane = input.Cluster.Spec.Topology.Version
		created, err := computeByRules(input, true)
		if err != nil {
			t.Fatal(err)
		}
		input.Existing = existingObjects(t, created)
		objects := mustCompute(t, input)
		keeps := objects.ControlPlane.GetAnnotations()[RulesAnnotation] == ""
		if objects.Workers[0].Bootstrap.GetName() != created.Workers[0].Bootstrap.GetName() || keeps != differs || (len(objects.Warnings) > 0) != differs {
			t.Errorf("%s: template %s instead of %s, keeps its rules: %t, warnings: %q", template, objects.Workers[0].Bootstrap.GetName(), created.Workers[0].Bootstrap.GetName(), keeps, objects.Warnings)
		}
		Annotate(input.Existing.ControlPlane.Unstructured, RulesAnnotation, currentRules)
		if replaced := mustCompute(t, input).Workers[0].Bootstrap.GetName() != created.Workers[0].Bootstrap.GetName(); replaced != differs {
			t.Errorf("%s: the annotation replaces machines: %t", template, replaced)
		}
	}
}

// A provider's webhook can drop or rewrite values, and its conversion can move fields.
func TestChangesOfProvidersReplaceNothing(t *testing.T) {
	const managed = `, managedFields: [{manager: %s, operation: Apply, apiVersion: example.com/%s, fieldsV1: {"f:spec": {"f:a": {}, "f:b": {}}}}]`
	for _, test := range []struct {
		name, stated, stored, wanted, version string
		generation                            int
		same                                  bool
	}{
		{"an omitted list", "{a: x, b: []}", "{a: x}", "", "v2", 2, true},
		{"a pruned null", "{a: x, b: null}", "{a: x}", "", "v2", 2, true},
		{"a rewritten value", "{a: X, b: z}", "{a: x, b: z}", "", "v2", 1, true},
		{"a user's edit", "{a: X, b: z}", "{a: x, b: z}", "", "v2", 2, false},
		{"a removed field", "{a: x, b: z}", "{a: x, b: z}", "{a: x}", "v2", 1, false},
		{"a moved field", "{a: x, b: z}", "{a: x, c: z, default: d}", "{a: x, c: z}", "v1", 1, true},
		{"a moved and a removed field", "{a: x, b: z}", "{a: x, c: z}", "{c: z}", "v1", 1, false},
	} {
		object := func(spec, metadata string) *unstructured.Unstructured {
			result := parsed[*unstructured.Unstructured](t, "{apiVersion: example.com/v2, kind: T, metadata: {name: a"+metadata+"}, spec: "+spec+"}")
			if err := setSpecHash(result); err != nil {
				t.Fatal(err)
			}
			return result
		}
		wanted, existing := object(test.stated, ""), object(test.stored, fmt.Sprintf(", generation: %d"+managed, test.generation, FieldManager, test.version))
		Annotate(existing, SpecHashAnnotation, SpecHash(wanted))
		if test.wanted != "" {
			wanted = object(test.wanted, "")
		} else if NeedsApply(existing, wanted) == test.same {
			t.Errorf("%s: needs an apply: %t", test.name, test.same)
		}
		if makesSameMachines(existing, wanted) != test.same {
			t.Errorf("%s: makes the same machines: %t", test.name, !test.same)
		}
	}
}
