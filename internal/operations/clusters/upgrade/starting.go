// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// podStartup is how long a Pod of a control plane may take until it is Ready.
const podStartup = 2 * time.Minute

// awaitStartingPods keeps an upgrade that follows a creation or a repair from being refused: Nodes are Ready before the Pods of
// their control plane. Plan reports the Pods that take too long.
func (u Upgrader) awaitStartingPods(ctx context.Context, tree clustertree.Tree) error {
	if u.startingStep(tree).Done {
		return nil
	}
	_ = u.Wait(ctx, Phase{
		Timeout:  podStartup,
		Steps:    func(tree clustertree.Tree) []diagnosis.Step { return []diagnosis.Step{u.startingStep(tree)} },
		Problems: func(clustertree.Tree) []diagnosis.Problem { return nil },
	})
	return ctx.Err()
}

func (u Upgrader) startingStep(tree clustertree.Tree) diagnosis.Step {
	step := diagnosis.Step{Title: "Pods of the control plane", Done: true}
	if tree.ControlPlane == nil {
		return step
	}
	// The summary lags behind the conditions of the Machines, so a Pod that has just become Ready counts too.
	isStarting := func(c metav1.Condition) bool {
		return strings.HasSuffix(c.Type, "PodHealthy") && c.Reason != controlplanev1.FailedReason && u.Now().Sub(c.LastTransitionTime.Time) < podStartup
	}
	hasStarting := func(machine clusterv1.Machine) bool {
		return slices.ContainsFunc(machine.Status.Conditions, isStarting)
	}
	summary := conditions.Find(clustertree.Of(tree.ControlPlane).Conditions, controlplanev1.ControlPlaneComponentsHealthyCondition)
	if summary != nil && summary.Status == metav1.ConditionFalse && slices.ContainsFunc(tree.ControlPlaneMachines(), hasStarting) {
		step.Done, step.Cause = false, phrase.OneLine(summary.Message)
	}
	return step
}
