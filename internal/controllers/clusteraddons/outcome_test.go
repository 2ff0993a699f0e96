// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestOnlyALastingLackBlocks(t *testing.T) {
	const docker, memory = "docker:////a", "in-memory://a"
	for name, c := range map[string]struct {
		providerID string
		state      addons.State
		shown      outcomes.State
		age        time.Duration
		want       plan.OutcomeKind
		planned    bool
	}{
		"new lack":     {docker, addons.Lacking, outcomes.Waiting, time.Minute, plan.Waiting, false},
		"lasting lack": {docker, addons.Lacking, outcomes.Waiting, lackingTimeout, plan.Blocked, false},
		"blocked":      {docker, addons.Lacking, outcomes.Blocked, 0, plan.Blocked, false},
		"delivered":    {docker, addons.Changing, outcomes.Blocked, time.Hour, plan.Waiting, false},
		"aside":        {docker, addons.Aside, outcomes.Blocked, time.Hour, plan.Converged, false},
		"in memory":    {memory, addons.Changing, outcomes.Waiting, time.Hour, plan.Waiting, true},
	} {
		s := Snapshot{Now: time.Unix(1e9, 0), Cluster: &clusterv1.Cluster{}, Nodes: []corev1.Node{{Spec: corev1.NodeSpec{ProviderID: c.providerID}}}}
		shown := outcomes.New(addons.Installer, c.shown, facts.Subject{}, addons.LackingReason, "")
		s.Cluster.Status.Conditions = conditions.Update(nil, 0, s.Now.Add(-c.age), shown.Condition)
		got := outcomeOf(s, addons.Report{Addons: map[string]addons.Entry{addons.Metrics: {State: c.state}}}).Outcome
		if got.Kind != c.want || got.Planned != c.planned {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
