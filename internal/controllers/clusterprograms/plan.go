// SPDX-License-Identifier: Apache-2.0

package clusterprograms

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// progressInterval limits the writes of the condition, and finds programs that a person has brought.
	progressInterval = 10 * time.Second
	retryInterval    = 10 * time.Minute
)

var kind = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now time.Time
	// Cluster is nil without work.
	Cluster *clusterv1.Cluster
	Builds  []nodeimages.Build
}

// Status is the part of a Cluster's status that this controller reports.
type Status struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// Plan starts the builds that are due.
func Plan(s Snapshot) plan.Plan[Status] {
	if paused, why := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		return plan.New(plan.Wait(clusterv1.PausedReason, why), Status{})
	}
	if len(s.Builds) == 0 {
		return plan.New(plan.Converge("Available"), Status{})
	}
	var running, failed []string
	var actions []plan.Action
	for _, build := range s.Builds {
		if build.Running || build.Ended.IsZero() {
			running = append(running, fmt.Sprintf("getting %s: %s", build.Need, cmp.Or(build.Output, "waiting in the queue")))
		} else {
			failed = append(failed, fmt.Sprintf("cannot get %s: %s", build.Need, build.Output))
		}
		build.Cluster = plan.RefTo(kind, s.Cluster)
		if !build.Running && (build.Supplied || s.Now.Sub(build.Ended) >= retryInterval) {
			actions = append(actions, plan.Operate{System: nodeimages.System, Operation: build, Reason: "machines wait for it"})
		}
	}
	decided := plan.Wait(configv1.BuildingReason, plan.JoinFirst(running, 3, "; ")).AsPlanned()
	if len(failed) > 0 {
		decided = plan.Block(configv1.BuildFailedReason, failed[0])
	}
	lacking := conditions.False(configv1.ProgramsAvailableCondition, decided.Outcome.Reason, decided.Outcome.Message)
	if len(actions) > 0 {
		decided = plan.Act(configv1.BuildingReason, "", actions...)
	}
	return plan.New(decided.RecheckAt(s.Now.Add(progressInterval)), Status{conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now, lacking)})
}
