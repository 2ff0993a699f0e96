// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// An action that has failed for lastingFailure needs action, and so does a wait that has seen no progress for Patience.
const lastingFailure, Patience = 2 * time.Minute, 30 * time.Minute

// stopsController reports whether an outcome needs action, whatever its reason is.
func stopsController(o outcomes.Outcome, now time.Time) bool {
	return o.State == outcomes.Blocked || o.State == outcomes.Failing && now.Sub(o.LastTransitionTime.Time) >= lastingFailure
}

// HeldBy returns the first outcome of an object in one of the states, in their order; the zero value if there is none.
func HeldBy(tree clustertree.Tree, object clustertree.Object, states ...outcomes.State) outcomes.Outcome {
	all := outcomesOf(tree, object)
	for _, state := range states {
		if at := slices.IndexFunc(all, func(o outcomes.Outcome) bool { return o.State == state }); at >= 0 {
			return all[at]
		}
	}
	return outcomes.Outcome{}
}

// outcomeFor returns the outcome behind a condition. A Cluster has many controllers, so only the reason can select one.
func outcomeFor(tree clustertree.Tree, object clustertree.Object, c metav1.Condition) outcomes.Outcome {
	for _, o := range outcomesOf(tree, object) {
		if o.Reason == c.Reason || o.Type == c.Type {
			return o
		}
	}
	if object.Kind == clusterv1.ClusterKind {
		return outcomes.Outcome{}
	}
	return HeldBy(tree, object, outcomes.Blocked, outcomes.Failing, outcomes.Waiting, outcomes.Planned)
}

// BlockOf returns the condition of a controller that is blocked; nil if the object has none.
func BlockOf(object clustertree.Object) *metav1.Condition {
	if o := HeldBy(clustertree.Tree{}, object, outcomes.Blocked); o.State != "" {
		return &o.Condition
	}
	return nil
}

// IsBlocked reports whether the status of an object shows that its controller needs a user.
func IsBlocked(status []metav1.Condition) bool {
	return isBlocked(clustertree.Tree{}, clustertree.Object{Conditions: status, Outcomes: outcomes.In(status)})
}

func isBlocked(tree clustertree.Tree, object clustertree.Object) bool {
	return HeldBy(tree, object, outcomes.Blocked).State != "" || len(object.Outcomes) == 0 && slices.ContainsFunc(object.Conditions, isKnownBlock)
}

// parts returns the objects whose controllers work for an object. A chart also works for other clusters. In a deletion, only the
// objects that it has reached can delay it.
func (a analysis) parts(start clustertree.Object) []clustertree.Object {
	return slices.DeleteFunc(a.Objects(), func(object clustertree.Object) bool {
		if len(object.Outcomes) == 0 || object.Kind == helmv1.HelmChartProxyKind || start.GetDeletionTimestamp() != nil && object.GetDeletionTimestamp() == nil {
			return true
		}
		ofCluster := object.Kind == clusterv1.ClusterKind && start.Kind != clusterv1.ClusterKind
		return ofCluster || a.path(start, Problem{Object: object}) == nil
	})
}

// stopped returns a problem for each controller of an object or of its parts that cannot continue without a user.
func (a analysis) stopped(start clustertree.Object) (list []Problem) {
	for _, object := range a.parts(start) {
		problems := problemsOf(a.Tree, object)
		for _, o := range object.Outcomes {
			at := slices.IndexFunc(problems, func(p Problem) bool { return p.NeedsAction && p.Outcome.Type == o.Type })
			if at >= 0 && stopsController(o, a.Now) && !isOfEarlierSpec(problems[at]) {
				list = append(list, problems[at])
			}
		}
	}
	return list
}

// Stopped returns the stopped controllers of an object and its parts, unless a user has reacted.
func Stopped(tree clustertree.Tree, start clustertree.Object) []Problem {
	return slices.DeleteFunc(WithoutOutdated(tree, analysis{tree}.stopped(start), nil), func(p Problem) bool { return !p.NeedsAction })
}

// withOutcomes lets no chain end without a need for action while a controller is stopped, or while a wait is overdue.
func (a analysis) withOutcomes(start clustertree.Object, chain Chain) Chain {
	root, last := chain.root(), len(chain.Problems)-1
	if root.NeedsAction || last < 0 && slices.ContainsFunc(a.children(start), a.needsActionBelow) {
		return chain
	}
	mayBeCause := func(p Problem) bool {
		return p.Kind != helmv1.HelmReleaseProxyKind || start.Kind != clusterv1.ClusterKind || explainsCluster(p.Object, start)
	}
	// Also beside a stop, which may have nothing to do with the wait.
	if last >= 0 && a.isOverdue(root) {
		chain.Problems[last].NeedsAction, chain.Problems[last].Overdue = true, true
	}
	switch stopped := partition(a.stopped(start), mayBeCause); {
	case len(stopped) > 0 && last >= 0 && root.Replacement == nil && (a.levelOf(root) == Failed || !mayBeCause(stopped[0])):
		chain.Problems[last].NeedsAction = true // the failure explains more, and the stop is a finding of its own
	case len(stopped) > 0:
		return a.redirect(chain, a.path(start, stopped[0]))
	case last < 0 && len(chain.AlsoNotReady) == 0: // otherwise the wait may be an effect
		for _, object := range a.parts(start) {
			o := HeldBy(a.Tree, object, outcomes.Waiting)
			if p := (Problem{Object: object, Condition: o.Condition, Outcome: o}); o.State != "" && a.isOverdue(p) {
				p.NeedsAction, p.Overdue = true, true
				return Chain{Problems: a.path(start, p)}
			}
		}
	}
	return chain
}

// overdueBeside returns the overdue waits of a running Cluster whose root cause does not explain them.
func (a analysis) overdueBeside(cluster clustertree.Object, root Problem) (list []Problem) {
	if !root.NeedsAction || !slices.Contains(besideRollouts, root.Outcome.Controller) || !lifecycle.HasRun(a.Cluster) {
		return nil
	}
	for _, child := range a.children(cluster) {
		if cause := RootCause(a.Tree, child).root(); cause.Overdue {
			list = append(list, cause)
		}
	}
	return list
}

// isOverdue takes any step of a Machine as progress of the objects above it, because a rollout of many machines takes hours.
func (a analysis) isOverdue(root Problem) bool {
	since, own := root.Condition.LastTransitionTime.Time, machineOf(a.Tree, root.Object)
	if since.IsZero() || a.Now.Sub(since) < Patience || root.Replacement != nil || a.levelOf(root) == Planned || a.Now.Before(OrdinaryUntil(a.Tree, root)) {
		return false
	}
	steps := []time.Time{root.Outcome.LastTransitionTime.Time}
	for i := range a.Machines {
		if machine := &a.Machines[i]; own == nil || own == machine {
			steps = append(steps, machine.CreationTimestamp.Time, inplace.RecordOf(machine).Since, hostcare.RecordOf(machine).Since)
			if deleted := machine.DeletionTimestamp; deleted != nil {
				steps = append(steps, deleted.Time)
			}
		}
	}
	return a.Now.Sub(slices.MaxFunc(steps, time.Time.Compare)) >= Patience
}

// WithOverdue adds the root cause of the Cluster to the problems of a wait, if it is overdue and concerns one of their objects.
func WithOverdue(tree clustertree.Tree, list []Problem) []Problem {
	old := func(p Problem) bool { return tree.Now.Sub(p.Condition.LastTransitionTime.Time) >= Patience }
	if tree.Cluster == nil || !slices.ContainsFunc(list, old) {
		return list
	}
	for _, found := range Findings(tree, clustertree.OfCluster(tree.Cluster)) {
		if found.Overdue && slices.ContainsFunc(list, func(p Problem) bool { return p.String() == found.String() }) {
			return ActionFirst(list, []Problem{found.Problem})
		}
	}
	return list
}
