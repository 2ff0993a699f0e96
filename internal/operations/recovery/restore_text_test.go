// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestFailedUpdateDoesNotEndTheWait(t *testing.T) {
	for step, ends := range map[restore.Step]bool{restore.Starting: false, restore.Done: true} {
		machine := clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
			Name: "a", UID: "a", Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""},
			Annotations: map[string]string{inplace.RecordAnnotation: `{"id":"u","change":"c","step":"Failed","damaged":true}`},
		}}
		message := inplace.RecordOf(&machine).Message(&machine)
		machine.Status.Conditions = []metav1.Condition{conditions.True(clusterv1.UpdatingCondition, clusterv1.InPlaceUpdateFailedReason, message)}
		record := restore.Encode(restore.Record{ID: 1, Step: step, Proposal: restore.Proposal{Target: "a"}})
		problems := Problems(clustertree.Tree{
			Cluster:  &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{clusterv1.EtcdRestoreAnnotation: record}}},
			Machines: []clusterv1.Machine{machine}, BlockedEvents: []eventsv1.Event{{Regarding: corev1.ObjectReference{UID: "a"}, Note: message}},
		})
		if got := len(problems) > 0 && problems[0].NeedsAction; got != ends {
			t.Errorf("at step %s, a broken Machine ends the wait: %t, want %t", step, got, ends)
		}
	}
}
