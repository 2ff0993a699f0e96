// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

func TestTimeOfAFailedAPIServerBeginsAgain(t *testing.T) {
	now := time.Unix(1e9, 0)
	recent, long := now.Add(-time.Minute), now.Add(-time.Hour)
	s := Snapshot{Now: now, HealthCheck: &clusterv1.MachineHealthCheck{}}
	s.HealthCheck.Spec.Checks.UnhealthyNodeConditions = []clusterv1.UnhealthyNodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	for name, c := range map[string]struct {
		nodeReady, rebuildFailed time.Time
		want                     healthState
	}{
		"lasting": {long, long, unhealthy}, "host has returned": {recent, long, undetermined}, "rebuild was given up": {long, recent, undetermined},
	} {
		machine, record := &clusterv1.Machine{}, healing.Record{ID: 1, Step: healing.Failed, Rebuild: true, Since: c.rebuildFailed}
		machine.Annotations, machine.Spec.InfrastructureRef.Kind = map[string]string{healing.RecordAnnotation: records.Encode(record)}, "DockerMachine"
		machine.Status.Conditions = []metav1.Condition{
			{Type: clusterv1.NodeReadyCondition, Status: "True", LastTransitionTime: metav1.NewTime(c.nodeReady)},
			{Type: controlplanev1.APIServerPodHealthyCondition, Status: "False", Reason: controlplanev1.FailedReason, LastTransitionTime: metav1.NewTime(long)},
		}
		if got := checkAPIServer(s, target{machine: machine}); got.health != c.want || got.message == "" {
			t.Errorf("%s: state %d (%s), want %d", name, got.health, got.message, c.want)
		}
	}
}
