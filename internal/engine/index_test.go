// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestResolveHints(t *testing.T) {
	index := &Index{
		Name: "by-name", Covers: func(kind schema.GroupKind) bool { return kind == machineKind.GroupKind() },
		Values: func(object client.Object) []string { return []string{object.GetName()} },
	}
	running := &Engine{indexed: map[indexedKind]bool{{"by-name", machineKind.GroupKind()}: true}}
	inNamespace := client.InNamespace("default")
	for _, test := range []struct {
		name    string
		engine  *Engine
		kind    schema.GroupVersionKind
		options []client.ListOption
		want    string
	}{
		{"indexed", running, machineKind, []client.ListOption{index.Is("a"), inNamespace}, "by-name=a"},
		{"only the first hint", running, machineKind, []client.ListOption{index.Is("a"), index.Is("b")}, "by-name=a"},
		{"empty value", running, machineKind, []client.ListOption{index.Is("")}, ""},
		{"other kind", running, configMapKind, []client.ListOption{index.Is("a")}, ""},
		{"index is missing", &Engine{}, machineKind, []client.ListOption{index.Is("a")}, ""},
	} {
		var resolved client.ListOptions
		resolved.ApplyOptions(test.engine.resolveHints(test.kind, test.options))
		got := ""
		if resolved.FieldSelector != nil {
			got = resolved.FieldSelector.String()
		}
		if got != test.want {
			t.Errorf("%s: field selector %q, want %q", test.name, got, test.want)
		}
	}
	hints := (&Engine{withoutManager: true}).resolveHints(machineKind, []client.ListOption{index.Is("subject")})
	if selector, ok := hints[0].(interface{ Selects(client.Object) bool }); !ok || !selector.Selects(testMachine()) {
		t.Error("a reader without indexes must be able to apply the hint")
	}
}
