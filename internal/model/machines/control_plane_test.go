// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestOtherServingControlPlanes(t *testing.T) {
	machine := func(name string, change func(*clusterv1.Machine)) clusterv1.Machine {
		machine := clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name), Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}}}
		machine.Status.NodeRef.Name = name
		if change != nil {
			change(&machine)
		}
		return machine
	}
	withAPIServer := func(status metav1.ConditionStatus) func(*clusterv1.Machine) {
		return func(m *clusterv1.Machine) {
			m.Status.Conditions = []metav1.Condition{{Type: controlplanev1.APIServerPodHealthyCondition, Status: status}}
		}
	}
	deleted := machine("deleted", nil)
	for name, test := range map[string]struct {
		other clusterv1.Machine
		want  int
	}{
		"the Machine itself":   {deleted, 0},
		"with a Node":          {machine("b", nil), 1},
		"API server healthy":   {machine("b", withAPIServer(metav1.ConditionTrue)), 1},
		"API server unhealthy": {machine("b", withAPIServer(metav1.ConditionFalse)), 0},
		"API server unknown":   {machine("b", withAPIServer(metav1.ConditionUnknown)), 0},
		"without a Node":       {machine("b", func(m *clusterv1.Machine) { m.Status.NodeRef.Name = "" }), 0},
		"being deleted":        {machine("b", func(m *clusterv1.Machine) { now := metav1.NewTime(time.Unix(1, 0)); m.DeletionTimestamp = &now }), 0},
		"another cluster":      {machine("b", func(m *clusterv1.Machine) { m.Spec.ClusterName = "other" }), 0},
		"a worker":             {machine("b", func(m *clusterv1.Machine) { m.Labels = nil }), 0},
	} {
		if got := OtherServingControlPlanes([]clusterv1.Machine{deleted, test.other}, &deleted); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}
