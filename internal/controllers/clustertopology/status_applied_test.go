// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestSuccessFollowsActions(t *testing.T) {
	reconciled := func(status metav1.ConditionStatus, generation int64) []metav1.Condition {
		return []metav1.Condition{{Type: clusterv1.TopologyReconciledCondition, Status: status, ObservedGeneration: generation}}
	}
	s := Snapshot{Cluster: &clusterv1.Cluster{Status: clusterv1.ClusterStatus{Conditions: reconciled("True", 1)}}}
	acting := plan.Act("Applying", "", plan.Apply{})
	for _, c := range []struct {
		decided plan.Decision
		status  metav1.ConditionStatus
		want    int64
	}{{acting, "True", 1}, {acting, "False", 2}, {plan.Converge("Done"), "True", 2}} {
		got := withoutEarlySuccess(s, plan.New(c.decided, Status{Conditions: reconciled(c.status, 2)})).Status.Conditions[0]
		if got.ObservedGeneration != c.want {
			t.Errorf("%s, %s: got %+v", c.decided.Outcome.Kind, c.status, got)
		}
	}
}
