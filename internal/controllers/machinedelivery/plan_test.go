// SPDX-License-Identifier: Apache-2.0

package machinedelivery

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestPlan(t *testing.T) {
	s := Snapshot{Now: time.Unix(1e9, 5), Machine: &clusterv1.Machine{}, Cluster: &clusterv1.Cluster{}, SecretVersion: "1"}
	s.Cluster.Annotations = map[string]string{registries.Annotation: "a"}
	// expect carries out a plan as the engine does. With failures, the delivery fails for that time in a row.
	expect := func(when, reason string, failures int) {
		t.Helper()
		decided := decide(s)
		if s.LastFailure = nil; decided.Outcome.Reason != reason {
			t.Fatalf("%s: %s; want %s", when, decided.Outcome, reason)
		}
		if failures > 0 {
			s.LastFailure = &plan.Failure{Action: decided.Actions[0].String(), Reason: delivery.NodeNotReachedReason, Message: "off", Count: failures}
		} else if count := len(decided.Actions); count > 0 {
			s.Machine.Annotations = decided.Actions[count-1].(plan.Apply).Object.GetAnnotations()
		}
	}
	expect("at first", "Delivering", 1)
	expect("after one failure", "Delivering", 2)
	expect("after two", "Marking", 0)
	expect("while the machine is off", delivery.NodeNotReachedReason, 0)
	expectFailure := func(when, reason string) {
		t.Helper()
		if failed := decide(s).Outcome.Failed; failed.Reason != reason {
			t.Errorf("%s: the failure is %v; want %q", when, failed, reason)
		}
	}
	expectFailure("while the machine is off", "")
	s.Machine.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.NodeReadyCondition, clusterv1.NodeReadyReason, "")}
	expectFailure("in the pause, with a Ready Node", delivery.NodeNotReachedReason)
	s.Now = decide(s).Recheck
	expectFailure("in the next attempt", delivery.NodeNotReachedReason)
	expect("when it is back", "Delivering", 0)
	expectFailure("after a success", "")
	expect("while its bootstrap runs", "Delivered", 0)
	s.Machine.Status.NodeRef.Name = "a"
	expect("when it has joined", "Delivering", 0)
	expect("afterwards", "Delivered", 0)
	s.Cluster.Spec.Paused = new(true)
	expect("during a move", clusterv1.PausedReason, 0)
	s.Cluster.Spec.Paused = nil
	s.Cluster.Annotations[clusterv1.EtcdRestoreAnnotation] = records.Removed
	expect("when a restore begins", "Marking", 0)
	expect("during a restore", "NodeBusy", 0)
	delete(s.Cluster.Annotations, clusterv1.EtcdRestoreAnnotation)
	s.Machine.Annotations[inplace.RecordAnnotation] = records.Encode(inplace.Record{ID: "1", Change: "1", Step: inplace.Updating})
	expect("during an update in place", "NodeBusy", 0)
	delete(s.Machine.Annotations, inplace.RecordAnnotation)
	expect("after it", "Delivering", 0)
	s.SecretVersion = "2"
	expect("with another Secret", "Delivering", 2)
	s.Cluster.Annotations = nil
	expect("after a failure with earlier settings", "Delivering", 0)
	expect("in the end", "Delivered", 0)
}
