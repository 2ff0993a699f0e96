// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func testGenerator(recorded string, existing ...string) NameGenerator {
	owner := &metav1.ObjectMeta{Name: "workers", UID: "uid"}
	if recorded != "" {
		owner.Annotations = map[string]string{NextOrdinalAnnotation: recorded}
	}
	return NameGenerator{
		Template: "{{ .machineSet.name }}-{{ .random }}", Values: map[string]any{"machineSet": map[string]any{"name": "workers"}},
		Owner: owner, Existing: existing,
	}
}

func mustNext(t *testing.T, n NameGenerator, count int) []string {
	t.Helper()
	names, err := n.Next(count)
	if err != nil || len(names) != count {
		t.Fatalf("names %q, %v", names, err)
	}
	return names
}

func TestNamesAreNotReused(t *testing.T) {
	all := mustNext(t, testGenerator(""), 6)
	if again := mustNext(t, testGenerator(""), 6); !slices.Equal(again, all) {
		t.Errorf("the second call returns %q, the first %q", again, all)
	}
	sorted := slices.Clone(all)
	slices.Sort(sorted)
	if len(slices.Compact(sorted)) != 6 {
		t.Errorf("duplicate names: %q", all)
	}
	if got := mustNext(t, testGenerator("", all[0]), 2); !slices.Equal(got, all[1:3]) {
		t.Errorf("with an existing Machine: %q, want %q", got, all[1:3])
	}
	for _, test := range []struct {
		name     string
		recorded string
		existing []string
		record   string
		next     string
	}{
		{"no Machines yet", "", nil, "", all[0]},
		{"three Machines", "", all[:3], "3", all[3]},
		{"already recorded", "3", all[:3], "", all[3]},
		{"the last one was deleted", "3", all[:2], "", all[3]},
		{"all were deleted", "3", nil, "", all[3]},
		{"two more Machines", "3", []string{all[0], all[3], all[4]}, "5", all[5]},
		{"created by a user", "", []string{"by-hand"}, "", all[0]},
		{"deleted without a record", "", []string{all[0], all[2]}, "3", all[1]},
		{"invalid annotation", "many", nil, "", all[0]},
		{"negative annotation", "-3", nil, "", all[0]},
	} {
		t.Run(test.name, func(t *testing.T) {
			n := testGenerator(test.recorded, test.existing...)
			if ordinal, needed := n.OrdinalToRecord(n.Existing); needed != (test.record != "") || (needed && ordinal != test.record) {
				t.Errorf("ordinal to record %q, needed %t; want %q", ordinal, needed, test.record)
			}
			if next := mustNext(t, n, 1)[0]; next != test.next {
				t.Errorf("next name %q, want %q of %q", next, test.next, all)
			}
		})
	}
}

func TestInvalidNameTemplates(t *testing.T) {
	n := testGenerator("", "fixed")
	n.Template = "fixed"
	if names, err := n.Next(1); err == nil || !strings.Contains(err.Error(), "{{ .random }}") {
		t.Errorf("names %q, error %v; want an error that recommends .random", names, err)
	}
	if ordinal, needed := n.OrdinalToRecord(n.Existing); needed {
		t.Errorf("ordinal %q is recorded although the name does not depend on it", ordinal)
	}
	n.Template = "{{ .nothing }}"
	if names, err := n.Next(1); err == nil {
		t.Errorf("names %q from an unknown field", names)
	}
	if ordinal, needed := n.OrdinalToRecord(n.Existing); needed {
		t.Errorf("ordinal %q is recorded for an invalid template", ordinal)
	}
}

// The newest Machine stays, so its ordinal is not recorded.
func TestOrdinalOfLeavingMachines(t *testing.T) {
	all := mustNext(t, testGenerator(""), 4)
	if ordinal, needed := testGenerator("", all...).OrdinalToRecord(all[1:2]); !needed || ordinal != "2" {
		t.Errorf("ordinal to record %q, needed %t; want 2", ordinal, needed)
	}
	if ordinal, needed := testGenerator("3", all...).OrdinalToRecord(all[1:2]); needed {
		t.Errorf("ordinal %q is recorded although a higher one is", ordinal)
	}
}
