// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

func podWithClaim(name, claim string) corev1.Pod {
	pod := newPod("shop", name, nil)
	pod.Spec.Volumes = []corev1.Volume{{VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}}}}
	return pod
}

var shopRecord = volumes.Encode("a", []volumes.Volume{{Name: "pv", Claim: "shop/data"}})

func TestDeletionWithoutAnswerAboutVolumes(t *testing.T) {
	for consent, want := range map[string]string{
		"true": volumes.AtRiskReason, "unread": volumes.AtRiskReason, "pv": "VolumesUnknown", "pv, unread": clusterv1.DrainingNodeReason,
	} {
		s := drainingSnapshot(podWithClaim("db", "data"))
		s.Disk.Err, s.Machine.Annotations = "timeout", map[string]string{volumes.RecordAnnotation: shopRecord, volumes.ConsentAnnotation: consent}
		if got := Plan(s).Outcome; got.Reason != want {
			t.Errorf("consent %q: got %s, want %s", consent, got, want)
		}
	}
}

func TestDeletionDuringOutage(t *testing.T) {
	const continues = clusterv1.WaitingForInfrastructureDeletionReason
	earlier := metav1.NewTime(testTime.Add(-time.Minute))
	skipped := map[string]string{clusterv1.ExcludeNodeDrainingAnnotation: "", clusterv1.ExcludeWaitForNodeVolumeDetachAnnotation: ""}
	discarded := map[string]string{volumes.RecordAnnotation: shopRecord, volumes.ConsentAnnotation: "pv"}
	timedOut := &clusterv1.MachineDeletionStatus{NodeDrainStartTime: earlier, WaitForNodeVolumeDetachStartTime: earlier}
	drained := &clusterv1.MachineDeletionStatus{WaitForPreTerminateHookStartTime: earlier}
	for name, test := range map[string]struct {
		annotations map[string]string
		started     *clusterv1.MachineDeletionStatus
		away        time.Duration
		want        string
	}{
		"the timeout of the drain starts": {nil, nil, 0, clusterv1.DrainingNodeReason},
		"timeouts have passed":            {nil, timedOut, time.Hour, continues},
		"no drain":                        {skipped, nil, time.Hour, continues},
		"no drain, controllers restarted": {skipped, nil, time.Second, "VolumesUnknown"},
		"known data":                      {discarded, timedOut, time.Hour, "VolumesUnknown"},
		"outage after the drain":          {discarded, drained, 0, continues},
		"no consent":                      {map[string]string{volumes.RecordAnnotation: shopRecord}, drained, time.Hour, volumes.AtRiskReason},
	} {
		s := drainingSnapshot()
		s.Disk.Err, s.Node.Err, s.Node.Value, s.Connection = "not connected", "not connected", nil, Connection{Since: s.Now.Add(-test.away)}
		s.Machine.Annotations, s.Machine.Status.Deletion = test.annotations, test.started
		s.Machine.Spec.Deletion.NodeDrainTimeoutSeconds, s.Machine.Spec.Deletion.NodeVolumeDetachTimeoutSeconds = new(int32(10)), new(int32(10))
		if got := Plan(s).Outcome; got.Reason != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestRecordInForegroundDeletion(t *testing.T) {
	s := drainingSnapshot()
	s.Infrastructure.Object.SetDeletionTimestamp(s.Machine.DeletionTimestamp)
	s.Disk.Known, s.Machine.Annotations = true, map[string]string{volumes.RecordAnnotation: shopRecord}
	if got := Plan(s); len(got.Actions) != 1 || got.Actions[0].Target().UID != s.Machine.UID {
		t.Errorf("the record of a deleted claim stays, and holds the host: %s", got.Outcome)
	}
}

func TestBudgetOfPodThatCannotMove(t *testing.T) {
	for _, test := range []struct {
		claim           string
		pods            int32
		waited          time.Duration
		deleting, stays bool
	}{
		{"data", 1, 0, false, true}, {"data", 2, time.Minute, false, false}, {"data", 2, budgetPatience, false, true},
		{"remote", 1, time.Hour, false, false}, {"data", 1, time.Hour, true, false},
	} {
		s := newState(drainingSnapshot(podWithClaim("db", test.claim)))
		s.Machine.Annotations, s.deleting, s.drain.start = map[string]string{volumes.RecordAnnotation: shopRecord}, test.deleting, s.Now.Add(-test.waited)
		s.Drain.Value.Budgets = []policyv1.PodDisruptionBudget{{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop"}, Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}},
			Status: policyv1.PodDisruptionBudgetStatus{ExpectedPods: test.pods, DesiredHealthy: 1, CurrentHealthy: 1},
		}}
		if decided, done := drainNode(s); done != test.stays || len(decided.Actions) > 0 {
			t.Errorf("%+v: got %v", test, decided)
		}
	}
}

func TestUsersOfDiscardedVolume(t *testing.T) {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "data", UID: "present"}}
	workload := newWorkloadClient(t, new([]string), "", claim, new(podWithClaim("db", "data")), new(podWithClaim("web", "other")))
	for uid, want := range map[types.UID]string{"present": "[PersistentVolumeClaim shop/data Pod shop/db]", "earlier": "[]"} {
		if got, err := usersOf(t.Context(), workload, &corev1.ObjectReference{Namespace: "shop", Name: "data", UID: uid}); fmt.Sprint(got) != want || err != nil {
			t.Errorf("the %s claim: got %v, %v", uid, got, err)
		}
	}
}
