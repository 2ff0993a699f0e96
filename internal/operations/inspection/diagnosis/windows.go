// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// IsHeld reports whether a problem is planned work that waits for a maintenance window.
func (p Problem) IsHeld() bool { return windows.IsHold(p.Condition.Reason) }

// hasOpened reports whether the conditions about a closed window are outdated, as they are right after an override.
func hasOpened(tree clustertree.Tree) bool { return len(tree.Policies) > 0 && !tree.Window.Closed }

// heldRotation is not among the ClusterProblems, because it holds no other change.
func heldRotation(tree clustertree.Tree) []Problem {
	return slices.DeleteFunc(problemsOf(tree, clustertree.OfCluster(tree.Cluster)), func(p Problem) bool {
		return !p.IsHeld() || p.Condition.Type != clusterv1.RotatingAuthoritiesCondition
	})
}

// waitsOnlyForWindow includes a wait for settings. It is false while a part of the object has another problem, which a wait of days must not hide.
func waitsOnlyForWindow(object clustertree.Object, condition metav1.Condition, notReady []clustertree.Object) bool {
	isSummary := object.Kind == clusterv1.ClusterKind && condition.Type == clusterv1.RollingOutCondition
	isHold := func(reason string) bool { return windows.IsHold(reason) || reason == configv1.WaitingForSettingsReason }
	return isHold(condition.Reason) && !isSummary && !slices.ContainsFunc(notReady, func(part clustertree.Object) bool {
		found := NotReady(part)
		return !isHold(found.Reason) && found.Type != clusterv1.MachinesUpToDateCondition
	})
}
