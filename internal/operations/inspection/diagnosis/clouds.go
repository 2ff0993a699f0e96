// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// IsOfOtherProvider is false for the kinds that Slipway's controllers report on.
func IsOfOtherProvider(object clustertree.Object) bool {
	_, byContract := object.Object.(*contract.Object)
	return byContract && !slices.Contains(reportingKinds, object.Kind) && !StandsAlone(object.Kind)
}

// RefusalIn returns the kind of error in a message about an object of another provider, and its code; empty for other messages.
// Only credentials and rights can keep an object from being deleted.
func RefusalIn(object clustertree.Object, message string) (_ foreign.Refusal, code string) {
	if message == "" || !IsOfOtherProvider(object) {
		return "", ""
	}
	refusal, code := foreign.RefusalIn(message)
	if object.GetDeletionTimestamp() != nil && refusal != foreign.BadCredentials && refusal != foreign.NoRights {
		return "", ""
	}
	return refusal, code
}

// withRefusal puts the kind of error before the provider's words, which lists cut short.
func withRefusal(object clustertree.Object, c metav1.Condition) (_ metav1.Condition, refused bool) {
	refusal, code := RefusalIn(object, c.Message)
	if refusal == "" || !IsAbnormal(c) {
		return c, false
	}
	c.Message = fmt.Sprintf("%s (%s): %s", refusal, code, c.Message)
	return c, true
}

// refusalOf prefers a specific condition to a summary, whose message may be a counter. It is nil without a refusal.
func refusalOf(a analysis, object clustertree.Object, given metav1.Condition) *metav1.Condition {
	if !IsOfOtherProvider(object) || given.Type == clusterv1.PausedCondition {
		return nil
	}
	var found *metav1.Condition
	for _, c := range object.Conditions {
		if named, refused := withRefusal(object, c); refused && (found == nil || summaryConditions[found.Type]) {
			found = &named
		}
	}
	if found == nil && given.Type == clusterv1.DeletingCondition {
		return a.unreportedRefusal(object, given)
	}
	return found
}

// unreportedRefusal gives a condition the words of a warning. Events stay for an hour, so one counts only until the next change of a condition.
func (a analysis) unreportedRefusal(object clustertree.Object, c metav1.Condition) *metav1.Condition {
	var found *metav1.Condition
	changed := c.LastTransitionTime.Time
	for _, other := range object.Conditions {
		if other.LastTransitionTime.After(changed) {
			changed = other.LastTransitionTime.Time
		}
	}
	for _, event := range a.ProviderEvents {
		seen := event.DeprecatedLastTimestamp.Time
		if event.Series != nil {
			seen = event.Series.LastObservedTime.Time
		} else if seen.IsZero() {
			seen = event.EventTime.Time
		}
		if event.Regarding.UID != object.GetUID() || seen.Before(changed) {
			continue
		}
		c.Message = event.Reason + ": " + foreign.CleanProviderMessage(event.Note)
		if named, refused := withRefusal(object, c); refused {
			found, changed = &named, seen
		}
	}
	return found
}

// IsSilent reports whether another provider has neither provisioned the infrastructure of a Cluster nor reported on it, as after a failed
// login. Under another kind of control plane, the infrastructure may only wait for that.
func IsSilent(tree clustertree.Tree) bool {
	return lacksInfrastructure(tree) && (tree.ControlPlane == nil || tree.ControlPlane.GetKind() == clustertree.KubeadmControlPlaneKind.Kind) &&
		!slices.ContainsFunc(tree.Infrastructure.Conditions(), func(c metav1.Condition) bool { return IsAbnormal(c) || c.Type == clusterv1.ReadyCondition }) &&
		!slices.ContainsFunc(tree.Cluster.Status.Conditions, func(c metav1.Condition) bool {
			return c.Type == clusterv1.InfrastructureReadyCondition && c.Reason != clusterv1.NotProvisionedReason
		})
}

func lacksInfrastructure(tree clustertree.Tree) bool {
	return tree.Cluster != nil && tree.Cluster.DeletionTimestamp == nil && !ptr.Deref(tree.Cluster.Status.Initialization.InfrastructureProvisioned, false) &&
		tree.Infrastructure != nil && IsOfOtherProvider(clustertree.Of(tree.Infrastructure))
}

// hiddenInfrastructureProblem returns the problem of an infrastructure cluster whose condition Ready does not show it; otherwise none.
func (a analysis) hiddenInfrastructureProblem() []Problem {
	if !lacksInfrastructure(a.Tree) {
		return nil
	}
	object := clustertree.Of(a.Infrastructure)
	if refusal := refusalOf(a, object, metav1.Condition{}); refusal != nil && isReady(object) {
		return []Problem{{Object: object, Condition: *refusal, NeedsAction: true}}
	}
	if !IsSilent(a.Tree) {
		return nil
	}
	silent := conditions.Unknown(clusterv1.ReadyCondition, NotReportedReason, "its provider has not reported on it yet")
	silent.LastTransitionTime = object.GetCreationTimestamp()
	if refusal := a.unreportedRefusal(object, silent); refusal != nil {
		return []Problem{{Object: object, Condition: *refusal, NeedsAction: true}}
	}
	if a.Provider.LastError != "" {
		silent.Message = "its provider reports only in its log: " + a.Provider.LastError
	}
	silent, refused := withRefusal(object, silent)
	return []Problem{{Object: object, Condition: silent, NeedsAction: refused}}
}
