// SPDX-License-Identifier: Apache-2.0

package nodeimages

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestOnlyAMissingBuildBlocks(t *testing.T) {
	now := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	shown := func(state outcomes.State, age time.Duration) []metav1.Condition {
		return conditions.Update(nil, 1, now.Add(-age), outcomes.New("any", state, facts.Subject{}, UnavailableReason, "").Condition)
	}
	for name, c := range map[string]struct {
		reason, build string
		status        []metav1.Condition
		want          string
	}{
		"a build may start":  {UnavailableReason, "", nil, "Waiting false "},
		"it may still start": {UnavailableReason, "", shown(outcomes.Waiting, time.Second), "Waiting false "},
		"none has started":   {UnavailableReason, "", shown(outcomes.Waiting, time.Minute), "Blocked false "},
		"a new block stays":  {UnavailableReason, "", shown(outcomes.Blocked, time.Second), "Blocked false "},
		"it runs":            {hostsv1.BundleNotAvailableReason, configv1.BuildingReason, shown(outcomes.Blocked, time.Hour), "Waiting true "},
		"it has failed":      {UnavailableReason, configv1.BuildFailedReason, nil, "Blocked false demo"},
		"another cause":      {"ImageNotAllowed", configv1.BuildingReason, nil, "Blocked false "},
	} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}
		if c.build != "" {
			cluster.Status.Conditions = []metav1.Condition{conditions.False(configv1.ProgramsAvailableCondition, c.build, "")}
		}
		outcome := UnlessBuilt(plan.Block(c.reason, ""), cluster, NeededSince(c.status, now), now).Outcome
		if got := fmt.Sprintf("%s %t %s", outcome.Kind, outcome.Planned, outcome.Awaited.Name); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
