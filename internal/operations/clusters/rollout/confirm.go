// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"context"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// PassingControllers take a change from a Cluster to its Machines.
var PassingControllers = append([]string{"machineset", "machinepool", "kubeadmcontrolplane"}, StartingControllers...)

// Confirmed leaves the need for action to the problems that no next step of the controllers can solve. Statuses cannot show that: they are
// written before the steps, and a new template changes no generation. The plans are from the PassingControllers, and older than the tree.
func Confirmed(ctx context.Context, c client.Client, tree clustertree.Tree, problems []diagnosis.Problem, plans []forecast.ControllerPlan,
) []diagnosis.Problem {
	awaitsClass := Status{}.NotStarted(ctx, c, tree.Cluster, nil) != ""
	read := clustertree.NewTemplateReader(ctx, c, tree.Cluster.Namespace)
	return diagnosis.WithoutOutdated(tree, problems, func(p diagnosis.Problem, source clustertree.Object) bool {
		// A Cluster may wait for its wave for days, so only a failure of its topology is left to the next revision.
		leftToNextRevision := p.Condition.Type == clusterv1.TopologyReconciledCondition && awaitsClass
		if leftToNextRevision || source.String() == p.String() && hasGotTemplates(tree, p, read) {
			return true
		}
		return slices.ContainsFunc(plans, func(next forecast.ControllerPlan) bool {
			// The topology notices a corrected Secret only at its next poll.
			corrected := p.Condition.Type == clusterv1.TopologyReconciledCondition && next.Outcome == string(plan.Converged)
			isOfSource := next.Object == source.Kind+" "+client.ObjectKey{Namespace: source.GetNamespace(), Name: source.GetName()}.String()
			return isOfSource && (corrected || acts(tree, source, next))
		})
	})
}

// acts is false for a step that fails, which stays the next one.
func acts(tree clustertree.Tree, object clustertree.Object, next forecast.ControllerPlan) bool {
	// Without a connection to its cluster, a control plane would always change the conditions of its Machines.
	if object.Kind == clustertree.KubeadmControlPlaneKind.Kind && !slices.ContainsFunc(next.Actions, func(step forecast.PlannedAction) bool {
		return strings.HasPrefix(step.Action, "create ") || strings.HasPrefix(step.Action, "delete ")
	}) {
		return false
	}
	return next.Outcome == string(plan.Acting) && diagnosis.HeldBy(tree, object, outcomes.Failing).State == ""
}

// hasGotTemplates is needed for a control plane, whose plan has no step without a connection to its cluster. A template that is older
// than the block is wrong, not missing.
func hasGotTemplates(tree clustertree.Tree, p diagnosis.Problem, read clustertree.TemplateReader) bool {
	references := clustertree.References(p.Object)
	isAwaited := func(r clustertree.Reference) bool {
		return r.Kind.Kind == p.Outcome.Awaited.Kind && r.Name == p.Outcome.Awaited.Name
	}
	return slices.ContainsFunc(references, isAwaited) && !slices.ContainsFunc(references, func(reference clustertree.Reference) bool {
		template, _ := read(reference.Kind, reference.Name)
		return template == nil || !template.GetCreationTimestamp().After(p.Outcome.LastTransitionTime.Add(-time.Second)) && isAwaited(reference)
	})
}
