// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// Both conversions of managed fields return the same result.
func TestManagedFieldConversion(t *testing.T) {
	s := newStore(t)
	applyDemo(t, s)
	fields, compared := s.schemas.fieldSets, 0
	for _, kind := range s.Kinds() {
		for _, object := range s.All(kind) {
			entries, err := fields.decodeEntries(managedFields(object))
			if err != nil {
				t.Fatal(err)
			}
			if len(entries) == 0 {
				continue
			}
			compared++
			if diff := cmp.Diff(object.GetManagedFields(), entries, cmp.Comparer(func(a, b *metav1.FieldsV1) bool { return string(a.GetRawBytes()) == string(b.GetRawBytes()) })); diff != "" {
				t.Errorf("%s %s (-converter +cache):\n%s", kind, object.GetName(), diff)
			}
			existing, err := fields.split(shallowCopy(object), managedFields(object))
			if err != nil {
				t.Fatal(err)
			}
			back, err := fields.join(existing)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(object.Object, back.Object); diff != "" {
				t.Errorf("%s %s differs after a conversion and back:\n%s", kind, object.GetName(), diff)
			}
		}
	}
	if compared < 8 {
		t.Errorf("only %d objects have managed fields", compared)
	}
}

// applyDemo applies the demo manifests and, with another manager, a label.
func applyDemo(t *testing.T, s *Store) {
	t.Helper()
	files, err := filepath.Glob("../../../examples/talk/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range strings.Split(string(raw), "\n---\n") {
			object := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(text), &object.Object); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			if _, err := s.ApplyObject(object, "kubectl", false, ""); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			label := newObject(object.GroupVersionKind(), object)
			label.SetLabels(map[string]string{"a": "b"})
			if _, err := s.ApplyObject(label, "other", false, ""); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
		}
	}
}

type statusApply struct{ what, manager, status string }

// statusApplies returns applies to one Machine, of which most are random.
func statusApplies() []statusApply {
	const condition = "{type: %s, status: %q, reason: Tried, message: %q, lastTransitionTime: '2026-01-02T03:04:05Z'}"
	ready, other := fmt.Sprintf(condition, "Ready", "True", "a"), fmt.Sprintf(condition, "Other", "True", "b")
	states := []statusApply{
		{"first", "a", "{phase: Pending, conditions: [" + ready + "]}"},
		{"another manager", "b", "{conditions: [" + other + "]}"},
		{"other values", "a", "{phase: Running, conditions: [" + fmt.Sprintf(condition, "Ready", "False", "c") + "]}"},
		{"the same", "a", "{phase: Running, conditions: [" + fmt.Sprintf(condition, "Ready", "False", "c") + "]}"},
		{"the other's field", "a", "{phase: Running, conditions: [" + ready + ", " + fmt.Sprintf(condition, "Other", "False", "d") + "]}"},
		{"another order", "a", "{phase: Running, conditions: [" + other + ", " + ready + "]}"},
		{"fewer", "a", "{conditions: [" + ready + "]}"},
		{"others", "a", "{phase: Failed}"},
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		var fields []string
		for _, choices := range [][]string{
			{"phase: Pending", "phase: Running"}, {"observedGeneration: 1", "observedGeneration: 2"}, {"nodeRef: {name: a}", "nodeRef: {name: b}"},
			{"initialization: {bootstrapDataSecretCreated: true}", "initialization: {infrastructureProvisioned: true}", "initialization: {}"},
			{"addresses: [{type: Hostname, address: a}]", "addresses: [{type: Hostname, address: a}, {type: InternalIP, address: b}]", "addresses: []"},
			{"conditions: [" + ready + "]", "conditions: [" + other + ", " + ready + "]", "conditions: [" + other + "]", "conditions: [" + ready + ", " + other + "]"},
		} {
			if one := random.IntN(3 * len(choices)); one < len(choices) {
				fields = append(fields, choices[one])
			}
		}
		manager := string(rune('a' + random.IntN(3)))
		status := "{" + strings.Join(fields, ", ") + "}"
		states = append(states, statusApply{"random", manager, status})
		if random.IntN(2) == 0 {
			values := strings.NewReplacer("Pending", "Running", "True", "False", "Generation: 1", "Generation: 3", "name: a", "name: c")
			states = append(states, statusApply{"other values", manager, values.Replace(status)})
		}
	}
	return states
}

// The shortcuts for applies do not change the result.
func TestApplyShortcuts(t *testing.T) {
	states := statusApplies()
	s := newStore(t)
	if err := s.Create(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	shortcuts, ofValues := 0, 0
	custom, _ := s.schemas.ofCRD(machineKind)
	kind, key := machineKind, client.ObjectKeyFromObject(testMachine())
	plain, err := s.schemas.fieldManager(kind, statusSubresource)
	if err != nil {
		t.Fatal(err)
	}
	for _, state := range states {
		stated := &unstructured.Unstructured{Object: map[string]any{}}
		text := fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {namespace: default, name: %s}, status: %s}", kind.GroupVersion(), kind.Kind, key.Name, state.status)
		if err := yaml.Unmarshal([]byte(text), &stated.Object); err != nil {
			t.Fatal(err)
		}
		floatsToInts(stated.Object)
		live := s.Find(kind.GroupKind(), key)
		want, err := plain.Apply(s.writablePart(statusSubresource, live).DeepCopy(), stated.DeepCopy(), state.manager, true)
		if err != nil {
			t.Fatal(err)
		}
		expected, err := s.schemas.fieldSets.join(want)
		if err != nil {
			t.Fatal(err)
		}
		if s.schemas.applyStatus(s.writablePart(statusSubresource, live), stated, state.manager) != nil {
			shortcuts++
		}
		if s.schemas.applyStatusValues(custom, s.writablePart(statusSubresource, live), stated, state.manager) != nil {
			ofValues++
		}
		got, err := s.schemas.apply(s.writablePart(statusSubresource, live), stated, state.manager, true, statusSubresource)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(withoutEntryTimes(expected), withoutEntryTimes(got)); diff != "" {
			t.Fatalf("%s applies %s (%s) to %v (-without the shortcut +with it):\n%s", state.manager, state.status, state.what, live.Object["status"], diff)
		}
		if _, err := s.ApplyObject(stated, state.manager, true, statusSubresource); err != nil {
			t.Fatal(err)
		}
	}
	unknown := newObject(kind, testMachine())
	unknown.Object["status"] = map[string]any{"unknown": "a"}
	if _, err := s.ApplyObject(unknown, "a", true, statusSubresource); err == nil || apierrors.IsInvalid(err) {
		t.Errorf("an unknown field returns %v, want the internal error of a FieldManager", err)
	}
	if shortcuts < 30 || ofValues < 30 {
		t.Errorf("only %d of %d applies took a shortcut, and %d that for values", shortcuts, len(states), ofValues)
	}
}

// withoutEntryTimes replaces the times of managed fields by a constant and sorts the entries, as the
// store does.
func withoutEntryTimes(object *unstructured.Unstructured) map[string]any {
	object = object.DeepCopy()
	entries := managedFields(object)
	for _, one := range entries {
		if entry, _ := one.(map[string]any); entry["time"] != nil {
			entry["time"] = "set"
		}
	}
	slices.SortFunc(entries, func(a, b any) int {
		left, _ := a.(map[string]any)
		right, _ := b.(map[string]any)
		return compareManagers(left, right)
	})
	return object.Object
}

func TestPatchesThatNeedManagedFields(t *testing.T) {
	for patch, want := range map[string]bool{
		`[{"op":"add","path":"/metadata/labels/a"},{"op":"remove","path":"/spec"}]`:           true,
		`[{"op":"remove","path":"/spec"},{"op":"remove","path":"/metadata/managedFields/0"}]`: false,
		`[{"op":"test","path":"/metadata"}]`:                                                  false,
		`[{"op":"test","path":""}]`:                                                           false,
		`[{"op":"copy","from":"/metadata","path":"/spec"}]`:                                   false,
		`no patch`: false,
	} {
		if got := ignoresManagedFields([]byte(patch)); got != want {
			t.Errorf("%s ignores them: %t", patch, got)
		}
	}
}
