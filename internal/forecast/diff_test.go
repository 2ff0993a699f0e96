// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestDiffNamesSecretFields(t *testing.T) {
	const cluster, config = "apiVersion: cluster.x-k8s.io/v1beta2\nkind: Cluster\n", "apiVersion: bootstrap.cluster.x-k8s.io/v1beta2\nkind: KubeadmConfig\n"
	const arguments = "spec: {kubeletExtraArgs: [{name: a, value: $}, {name: b, value: c}]}"
	for _, test := range []struct{ text, want string }{
		{cluster + "spec: {topology: {variables: [{name: password, value: $}]}}", "spec.topology.variables.password.value: (not shown) -> (not shown)"},
		{cluster + "spec: {topology: {variables: [{name: logins, value: [{name: $}]}]}}",
			`spec.topology.variables.logins.value: [{"name":"(not shown)"}] -> [{"name":"(not shown)"}]`},
		{cluster + "spec: {topology: {workers: {machinePools: [{name: a, variables: {overrides: [{name: b, value: $}]}}]}}}",
			"spec.topology.workers.machinePools.a.variables.overrides.b.value: (not shown) -> (not shown)"},
		{cluster + "spec: {topology: {variables: [{name: zone, value: zone-$}]}}", "spec.topology.variables.zone.value: zone-old -> zone-new"},
		{cluster + "metadata: {annotations: {kubectl.kubernetes.io/last-applied-configuration: $}}",
			`metadata.annotations["kubectl.kubernetes.io/last-applied-configuration"]: (not shown) -> (not shown)`},
		{config + "metadata: {labels: {topology.cluster.x-k8s.io/owned: ''}}\n" + arguments, "spec.kubeletExtraArgs.a.value: (not shown) -> (not shown)"},
		{config + "spec: {verbosity: $}", "spec.verbosity: old -> new"},
		{config + "spec: {bootCommands: [$]}", "spec.bootCommands: (not shown) -> (not shown)"},
		{config + "spec: {ignition: {containerLinuxConfig: {additionalConfig: $}}}",
			"spec.ignition.containerLinuxConfig.additionalConfig: (not shown) -> (not shown)"},
	} {
		text, want := test.text, test.want
		state := func(value string) *unstructured.Unstructured {
			object := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(strings.ReplaceAll(text, "$", value)), object); err != nil {
				t.Fatal(err)
			}
			return object
		}
		if got := Diff(state("old"), state("new"), "zone-old", "zone-new").Fields; len(got) != 1 || got[0].String() != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

func TestDiffOfEmptyObjects(t *testing.T) {
	with := func(field string) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{"kind": "MaintenancePolicy", "spec": map[string]any{field: map[string]any{}}}}
	}
	off, on := with("clusterSelector"), with("reboots")
	for want, change := range map[string]Change{"spec.reboots: set to {}": Diff(off, on), "spec.reboots: removed (was {})": Diff(on, off)} {
		if len(change.Fields) != 1 || change.Fields[0].String() != want {
			t.Errorf("got %v, want %s", change.Fields, want)
		}
	}
}

func TestDiffShowsTheChange(t *testing.T) {
	long := strings.Repeat("x", 300)
	for _, test := range []struct {
		path     string
		from, to any
		want     string
	}{
		{"data.a", "a\nb\nc\nd\ne\n", "a\nnew\nb\nc\nD\ne\n", "data.a:|+ 2: new|- 4: d|+ 5: D|"},
		{"data.a", "a\nb", "a", "data.a:|- 2: b|"},
		{"data.a", "a\r\nb", "a\nb", "only line ends"},
		{"data.a", "\n" + long + "old", "\n" + long + "new", "xold|+ 2: ...x"},
		{"data.a", long + "old" + long, long + "new" + long, "xnewx"},
		{"data.a", strings.Repeat("a\n", 50000), strings.Repeat("b\n", 50000), "- ... up to line 50001|+ 1: b"},
		{"data.a", strings.Repeat("a\n-\n", 500), strings.Repeat("b\n-\n", 500), "more changes from line 101 on"},
		{"binaryData.a", "YQpiCg==", "YQpjCg==", "- 2: b|+ 2: c|"},
		{"spec.list", []any{long, "old"}, []any{long, "new"}, `"new"]`},
	} {
		text := changesText([]Change{{Fields: []FieldChange{{Path: test.path, From: test.from, To: test.to}}}})
		if got := strings.NewReplacer("\n      ", "|", "\n", "|").Replace(text); !strings.Contains(got, test.want) {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}

func TestDiffByLines(t *testing.T) {
	short, text := FieldChange{"data.short", "a", "b"}, FieldChange{"data.a", "a\nb\nc\nd\ne\nf", "a\nnew\nb\nc\nD\ne"}
	change := Change{Fields: []FieldChange{text, short}}
	want := []FieldChange{{"data.a, line 2", nil, "new"}, {"data.a, line 5", "d", "D"}, {"data.a, line 7", "f", nil}, short}
	if got := change.ByLines().Fields; !slices.Equal(got, want) || change.Fields[0] != text {
		t.Errorf("got %v, and the original is %v", got, change.Fields)
	}
	if got := (FieldChange{"data.a", strings.Repeat("a\n-\n", 500), strings.Repeat("b\n-\n", 500)}).byLines(); len(got) != maxShownLines+1 {
		t.Errorf("got %d fields", len(got))
	}
}
