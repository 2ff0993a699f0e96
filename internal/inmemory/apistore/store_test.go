// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy"
)

var machineKind = clusterv1.GroupVersion.WithKind("Machine")

var startTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func testScheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, clusterv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return scheme
}

func newStore(t *testing.T) *Store {
	t.Helper()
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	store, err := New("test", testScheme(t), func() time.Time { return startTime }, crds)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// setStatus writes the status of a built-in object.
func setStatus(t *testing.T, s *Store, kind schema.GroupVersionKind, object client.Object, status any) {
	t.Helper()
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(status)
	if err != nil {
		t.Fatal(err)
	}
	stored := s.Find(kind.GroupKind(), client.ObjectKeyFromObject(object))
	if _, err := s.Modify(stored, "test", statusSubresource, func(object map[string]any) { object["status"] = content }); err != nil {
		t.Fatal(err)
	}
}

func testMachine() *clusterv1.Machine {
	return &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "m", Finalizers: []string{"a/a"}},
		Spec:       clusterv1.MachineSpec{ClusterName: "demo"},
	}
}

func machineWith(content map[string]any) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: content}
	object.SetGroupVersionKind(machineKind)
	object.SetNamespace("default")
	object.SetName("m")
	return object
}

func condition(kind, status string) map[string]any {
	return map[string]any{"type": kind, "status": status, "reason": "R", "message": "", "lastTransitionTime": "2026-01-02T03:04:05Z"}
}

// Managers apply conditions and finalizers of the same object, and remove only their own.
func TestApplyMergesBySchema(t *testing.T) {
	s := newStore(t)
	if err := s.Create(t.Context(), testMachine(), client.FieldOwner("maker")); err != nil {
		t.Fatal(err)
	}
	status := func(manager string, all ...any) {
		t.Helper()
		object := machineWith(map[string]any{"status": map[string]any{"conditions": all}})
		if err := s.Status().Apply(t.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner(manager), client.ForceOwnership); err != nil {
			t.Fatal(err)
		}
	}
	status("one", condition("A", "True"), condition("B", "True"))
	status("two", condition("C", "True"))
	status("one", condition("B", "False"))
	finalizer := machineWith(map[string]any{})
	finalizer.SetFinalizers([]string{"b/b"})
	if _, err := s.ApplyObject(finalizer, "one", true, ""); err != nil {
		t.Fatal(err)
	}
	machine := &clusterv1.Machine{}
	if err := s.Get(t.Context(), types.NamespacedName{Namespace: "default", Name: "m"}, machine); err != nil {
		t.Fatal(err)
	}
	statuses := map[string]string{}
	for _, c := range machine.Status.Conditions {
		statuses[c.Type] = string(c.Status)
	}
	if diff := cmp.Diff(map[string]string{"B": "False", "C": "True"}, statuses); diff != "" {
		t.Errorf("conditions (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"a/a", "b/b"}, machine.Finalizers); diff != "" {
		t.Errorf("finalizers (-want +got):\n%s", diff)
	}
	if machine.Generation != 1 || machine.UID == "" || !machine.CreationTimestamp.Time.Equal(startTime) {
		t.Errorf("generation %d, UID %q, made at %s", machine.Generation, machine.UID, machine.CreationTimestamp)
	}
}

func TestCreateDropsNulls(t *testing.T) {
	s := newStore(t)
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(`
apiVersion: addons.cluster.x-k8s.io/v1beta2
kind: ClusterResourceSet
metadata: {namespace: default, name: a}
spec: {strategy: null, clusterSelector: {matchLabels: null, matchExpressions: [{key: a, operator: Exists, values: null}]}, resources: [{kind: Secret, name: s}]}
`), &object.Object); err != nil {
		t.Fatal(err)
	}
	if err := s.Create(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	want := map[string]any{
		"strategy": "ApplyOnce", "resources": []any{map[string]any{"kind": "Secret", "name": "s"}},
		"clusterSelector": map[string]any{"matchExpressions": []any{map[string]any{"key": "a", "operator": "Exists"}}},
	}
	if diff := cmp.Diff(want, object.Object["spec"]); diff != "" {
		t.Errorf("spec (-want +got):\n%s", diff)
	}
}

// Writes without changes keep the resource version. Changes of the spec increase the generation.
func TestResourceVersionAndGeneration(t *testing.T) {
	s := newStore(t)
	if err := s.Create(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	state := func(domain string) *unstructured.Unstructured {
		t.Helper()
		result, err := s.ApplyObject(machineWith(map[string]any{"spec": map[string]any{"failureDomain": domain}}), "one", true, "")
		if err != nil {
			t.Fatal(err)
		}
		return result
	}
	first, again, other := state("fd1"), state("fd1"), state("fd2")
	if first.GetResourceVersion() != again.GetResourceVersion() || first.GetGeneration() != 2 || other.GetGeneration() != 3 {
		t.Errorf("resource versions %s, %s; generations %d, %d", first.GetResourceVersion(), again.GetResourceVersion(), first.GetGeneration(), other.GetGeneration())
	}
	if _, err := s.ApplyObject(machineWith(map[string]any{"spec": map[string]any{"failureDomain": "fd3"}}), "another", false, ""); !apierrors.IsConflict(err) {
		t.Errorf("apply without force takes over a field: %v", err)
	}
}

func TestPreconditions(t *testing.T) {
	s := newStore(t)
	if err := s.Create(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	if err := s.Create(t.Context(), testMachine()); !apierrors.IsAlreadyExists(err) {
		t.Errorf("create an existing object: %v", err)
	}
	otherUID := types.UID("another")
	if err := s.Delete(t.Context(), testMachine(), client.Preconditions{UID: &otherUID}); !apierrors.IsConflict(err) {
		t.Errorf("delete with another UID: %v", err)
	}
	replaced := machineWith(map[string]any{})
	replaced.SetUID(otherUID)
	if _, err := s.ApplyObject(replaced, "one", true, ""); !apierrors.IsInvalid(err) {
		t.Errorf("apply with another UID: %v", err)
	}
	test := client.RawPatch(types.JSONPatchType, []byte(`[{"op":"test","path":"/spec/clusterName","value":"other"},{"op":"remove","path":"/metadata/finalizers"}]`))
	var status apierrors.APIStatus
	if err := s.Patch(t.Context(), testMachine(), test); !apierrors.IsInvalid(err) || !asAPIStatus(err, &status) || len(status.Status().Details.Causes) != 0 {
		t.Errorf("patch with a failing test operation: %v", err)
	}
	// An object with a finalizer gets a deletion timestamp, and disappears with the last finalizer.
	if err := s.Delete(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	existing := s.Find(machineKind.GroupKind(), types.NamespacedName{Namespace: "default", Name: "m"})
	if existing == nil || existing.GetDeletionTimestamp() == nil {
		t.Fatalf("an object with a finalizer after its deletion: %v", existing)
	}
	if err := s.Patch(t.Context(), testMachine(), client.RawPatch(types.JSONPatchType, []byte(`[{"op":"remove","path":"/metadata/finalizers"}]`))); err != nil {
		t.Fatal(err)
	}
	if err := s.Get(t.Context(), types.NamespacedName{Namespace: "default", Name: "m"}, &clusterv1.Machine{}); !apierrors.IsNotFound(err) {
		t.Errorf("the object exists without finalizers: %v", err)
	}
	first := existing.GetUID()
	if err := s.Create(t.Context(), testMachine()); err != nil {
		t.Fatal(err)
	}
	if second := s.Find(machineKind.GroupKind(), types.NamespacedName{Namespace: "default", Name: "m"}).GetUID(); second == first {
		t.Error("a new object has the UID of the deleted one")
	}
}

func asAPIStatus(err error, into *apierrors.APIStatus) bool {
	status, ok := err.(apierrors.APIStatus)
	*into = status
	return ok
}

func TestEvictionHonorsBudgets(t *testing.T) {
	for name, test := range map[string]struct {
		allowed, healthy int32
		ready            bool
		policy           policyv1.UnhealthyPodEvictionPolicyType
		refused          bool
	}{
		"allowed":                           {allowed: 1, healthy: 2, ready: true},
		"not allowed":                       {healthy: 1, ready: true, refused: true},
		"not ready, but enough others are":  {healthy: 1},
		"not ready, and too few others are": {refused: true},
		"not ready, and always allowed":     {policy: policyv1.AlwaysAllow},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore(t)
			is := corev1.ConditionFalse
			if test.ready {
				is = corev1.ConditionTrue
			}
			pod := &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "p", Labels: map[string]string{"app": "x"}},
				Status:     corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: is}}},
			}
			budget := &policyv1.PodDisruptionBudget{
				ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "b"},
				Spec:       policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "x"}}},
			}
			if test.policy != "" {
				budget.Spec.UnhealthyPodEvictionPolicy = &test.policy
			}
			podStatus := pod.Status
			if err := errors.Join(s.Create(t.Context(), pod), s.Create(t.Context(), budget)); err != nil {
				t.Fatal(err)
			}
			setStatus(t, s, podKind, pod, &podStatus)
			setStatus(t, s, budgetKind, budget, &policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: test.allowed, CurrentHealthy: test.healthy, DesiredHealthy: 1})
			err := s.SubResource("eviction").Create(t.Context(), pod, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "p"}})
			exists := s.Find(podKind.GroupKind(), client.ObjectKeyFromObject(pod)) != nil
			if apierrors.IsTooManyRequests(err) != test.refused || exists != test.refused {
				t.Errorf("refused: %v; the Pod exists: %t", err, exists)
			}
		})
	}
}
