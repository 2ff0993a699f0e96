// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestCreateOfExistingObject(t *testing.T) {
	foreign := testConfigMap("subject")
	foreign.OwnerReferences[0].UID, foreign.OwnerReferences[0].Name = "other-uid", "other"
	orphan := testConfigMap("subject")
	orphan.OwnerReferences = nil
	for name, test := range map[string]struct {
		there  *corev1.ConfigMap
		reason string
		phase  string
	}{
		"created by an earlier attempt": {testConfigMap("subject"), "", "Running"},
		"owned by another object":       {foreign, "NameTaken", "Failed"},
		"without an owner":              {orphan, "NameTaken", "Failed"},
	} {
		t.Run(name, func(t *testing.T) {
			env := newTestEnv(t, Options{}, writesConfigMaps(), createConfigMap, testMachine(), test.there)
			env.cache.freezeAt(testMachine())
			env.reconcile()
			state := env.reconciler.state(subjectKey)
			if test.reason == "" {
				if state.failure != nil {
					t.Fatalf("the create failed: %+v", state.failure)
				}
			} else if state.failure == nil || state.failure.Reason != test.reason {
				t.Fatalf("the failure is %+v, want reason %s", state.failure, test.reason)
			}
			env.cache.catchUp()
			env.reconcile()
			machine := &clusterv1.Machine{}
			if err := env.server.Get(t.Context(), subjectKey, machine); err != nil {
				t.Fatal(err)
			}
			if machine.Status.Phase != test.phase {
				t.Errorf("the phase is %q, want %q", machine.Status.Phase, test.phase)
			}
		})
	}
}

func TestPatchPreconditions(t *testing.T) {
	machine := testMachine()
	machine.Finalizers = []string{"a", "b"}
	env := newTestEnv(t, Options{}, writesConfigMaps(), nil, machine)
	stale := machine.DeepCopy()
	stale.Finalizers = []string{"a"}
	_, err := request(t.Context(), env.server, plan.RemoveFinalizer(machineKind, stale, "a", "r"), client.FieldOwner("x"))
	if err == nil {
		t.Error("a changed list of finalizers must fail the test of the patch")
	}
	result, err := request(t.Context(), env.server, plan.RemoveFinalizer(machineKind, machine, "a", "r"), client.FieldOwner("x"))
	if err != nil || result == nil {
		t.Fatalf("remove finalizer: %v, %v", result, err)
	}
	deleted := machine.DeepCopy()
	deleted.Name = "gone"
	if result, err := request(t.Context(), env.server, plan.RemoveFinalizer(machineKind, deleted, "a", "r"), client.FieldOwner("x")); err != nil || result != nil {
		t.Errorf("removing a finalizer from a deleted object returned %v, %v; want neither", result, err)
	}
	if result, err := request(t.Context(), env.server, plan.Delete{Ref: plan.RefTo(machineKind, deleted)}, client.FieldOwner("x")); err != nil || result != nil {
		t.Errorf("deleting a deleted object returned %v, %v; want neither", result, err)
	}
}
