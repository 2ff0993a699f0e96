// SPDX-License-Identifier: Apache-2.0

package reconciling

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestConditionThroughChanges(t *testing.T) {
	cluster := &clusterv1.Cluster{}
	for i, step := range []struct {
		generation int64
		remaining  string
		outcome    plan.OutcomeKind
		want       metav1.ConditionStatus
	}{
		{1, "", plan.Acting, "True"}, {1, "work", plan.Converged, "True"}, {1, "", plan.Converged, "False"},
		{1, "", plan.Acting, "False"}, {1, "", plan.Waiting, "False"}, // routine work, and a restart of the controllers
		{2, "", plan.Acting, "True"}, {2, "", plan.Acting, "True"}, {2, "", plan.Converged, "False"}, {2, "", plan.Blocked, "True"},
	} {
		cluster.Generation = step.generation
		got := Condition(cluster, step.remaining, step.outcome, time.Time{})
		if cluster.Status.Conditions = []metav1.Condition{got}; got.Status != step.want {
			t.Errorf("step %d: %+v", i, got)
		}
	}
}
