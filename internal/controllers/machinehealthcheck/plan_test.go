// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/plantest"
)

var subject = plantest.Controller[Snapshot, clusterv1.MachineHealthCheckStatus]{
	Plan: Plan, Invariants: invariants,
	Now: func(s Snapshot) time.Time { return s.Now },
}

func TestPlan(t *testing.T) { plantest.Golden(t, subject) }

// The conditions of the Machine show the end of its remediation; an event for each would only repeat that.
func TestDeletedRequestHasNoEvent(t *testing.T) {
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "a", UID: "a-uid"}}
	request := &contract.Object{Unstructured: &unstructured.Unstructured{Object: map[string]any{"kind": "Reboot"}}}
	request.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(machineKind, machine, true)})
	s := Snapshot{Requests: plan.KnownValue(map[string]*contract.Object{"a": request}, time.Unix(0, 0))}
	actions := deleteRequest(s, machine)
	if len(actions) != 1 || !actions[0].(plan.Delete).NoEvent {
		t.Errorf("the actions are %+v, want one Delete without an event", actions)
	}
}
