// SPDX-License-Identifier: Apache-2.0

package precedence

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

func TestEveryPairHasAnAnswer(t *testing.T) {
	for next := range count {
		if next.String() == "" {
			t.Errorf("operation %d has no name", next)
		}
		for running := range count {
			switch answer := Decide(next, running); {
			case answer == 0:
				t.Errorf("%s has no answer during %s", next, running)
			case answer == First && Decide(running, next) < Waits:
				t.Errorf("%s goes before %s, which does not wait for it", next, running)
			}
		}
	}
}

// A new operation needs the API unless it is listed here.
func TestTheAPIReturnsWithoutTheAPI(t *testing.T) {
	revivals, endedByRollback := []Operation{Correction, Restore}, []Operation{Move, Pivot}
	for _, next := range revivals {
		for running := range count {
			answer := Decide(next, running)
			if running != next && (answer == Waits || answer == Refused && !slices.Contains(endedByRollback, running)) {
				t.Errorf("%s is held by %s, which may never end without the API", next, running)
			}
		}
	}
}

func TestRecordsHoldOperations(t *testing.T) {
	const restoring, rotating = clusterv1.EtcdRestoreAnnotation, clusterv1.AuthorityRotationAnnotation
	broken := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{
		Name: "a", Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""},
		Annotations: map[string]string{inplace.RecordAnnotation: `{"id":"1","change":"1","step":"Failed","damaged":true}`},
	}}
	for _, test := range []struct {
		key, record             string
		update, rollout, pivots bool
	}{
		{restoring, `{"id":1,"step":"Done"}`, true, true, true},
		{restoring, `{"id":1,"step":"Fencing","target":"a"}`, false, false, false},
		{restoring, `{"id":1,"step":"Starting","target":"a"}`, true, false, false},
		{restoring, `{"id":1,"step":"Starting","target":"b"}`, false, false, false},
		{restoring, `{"id":`, false, false, false},
		{rotating, `{"request":"1","step":2}`, true, true, false},
		{rotating, `{"request":`, true, true, false},
	} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{test.key: test.record}}}
		got := test
		got.update, got.rollout, got.pivots = Hold(UpdateOf(cluster, broken), cluster) == nil, Hold(Rollout, cluster) == nil, !Running(cluster, broken).Holds(Pivot)
		if got != test {
			t.Errorf("got %+v, want %+v", got, test)
		}
	}
}
