// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/model/versions"
)

const recordingReason = "RecordingHook"

// withHook adds the step of a hook to the other changes of a Cluster, such as scaling.
func withHook(others plan.Decision, step *hooks.Step) plan.Decision {
	switch {
	case step == nil, others.Outcome.Kind == plan.Blocked:
		return others
	case step.Done:
		return plan.Act(recordingReason, "", step.Actions...)
	}
	decided := step.Wait(runtimev1.LifecycleHookBlockingReason)
	decided.Outcome.Planned = !step.Failed
	if step.Failed {
		decided.Outcome.Reason = runtimev1.ExtensionFailedReason
	}
	decided.Actions = slices.Concat(step.Actions, others.Actions)
	decided.Recheck = plan.Earliest(step.RecheckAt, others.Recheck)
	return decided
}

func isNew(cluster *clusterv1.Cluster) bool {
	return !cluster.Spec.InfrastructureRef.IsDefined() && !cluster.Spec.ControlPlaneRef.IsDefined()
}

// record is the state of the hooks in the annotations of a Cluster. It is written before the step that a hook has allowed, so a
// crash loses no later hook.
type record struct {
	pending []hooks.Hook
	// upgrade and step are the allowed versions of the cluster and of its control plane.
	upgrade, step string
}

func (r record) has(hook hooks.Hook) bool { return slices.Contains(r.pending, hook) }

func (r record) with(due ...hooks.Hook) record {
	r.pending = slices.Concat(r.pending, due)
	return r
}

func (r record) without(done ...hooks.Hook) record {
	r.pending = slices.DeleteFunc(slices.Clone(r.pending), func(hook hooks.Hook) bool { return slices.Contains(done, hook) })
	return r
}

// sequence finds the next hook of a Cluster.
type sequence struct {
	Snapshot
	record
	route topology.Route
	// target is the version of the topology, and next that of the control plane's next step; empty after the last one.
	target, next string
	// advances is true if only hooks keep the control plane from that step.
	advances bool
}

// nextHook returns the step of the hook that is due; nil if there is none. Until then no version changes. The action of a step that
// is done records it.
func nextHook(s Snapshot, upgrade topology.Upgrade) *hooks.Step {
	annotations := s.Cluster.Annotations
	q := sequence{
		Snapshot: s, route: upgrade.Route, advances: upgrade.Versions.ControlPlane != upgrade.Route.ControlPlane, target: upgrade.Route.ControlPlane,
		record: record{hooks.Pending(s.Cluster), annotations[runtimev1.AllowedUpgradeAnnotation], annotations[runtimev1.AllowedStepAnnotation]},
	}
	if steps := q.route.ControlPlaneUpgrades; len(steps) > 0 {
		q.next, q.target = steps[0].Version, steps[len(steps)-1].Version
	}
	switch {
	case len(s.Hooks) == 0 && len(q.pending) == 0:
		return q.heldByAnnotation()
	case isNew(s.Cluster) && !q.has(hooks.AfterControlPlaneInitialized):
		return q.call(hooks.BeforeClusterCreate, hooks.LifecycleRequest{}, q.with(hooks.AfterControlPlaneInitialized))
	case q.has(hooks.AfterControlPlaneInitialized) && (q.route.ControlPlaneStable || ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false)):
		return q.call(hooks.AfterControlPlaneInitialized, hooks.LifecycleRequest{}, q.without(hooks.AfterControlPlaneInitialized))
	case q.has(hooks.AfterControlPlaneUpgrade) && q.step != "" && q.step == q.next:
		return nil
	case q.advances && q.next != "" && !(q.route.ControlPlaneStable && q.route.WorkersStable): // it corrects an upgrade in place that cannot end
		return q.beforeStep()
	case !q.route.ControlPlaneStable: // no version changes then
		return nil
	}
	return q.upgradeHook()
}

func (q sequence) upgradeHook() *hooks.Step {
	current, workersDue := q.route.ControlPlane, q.route.WorkersStopAt(q.route.ControlPlane)
	reached := hooks.LifecycleRequest{KubernetesVersion: current, UpgradePlan: q.route.UpgradePlan}
	switch {
	case q.has(hooks.AfterControlPlaneUpgrade) && q.step != "" && !versions.Same(q.step, current):
		return q.write(q.without(hooks.AfterControlPlaneUpgrade, hooks.BeforeWorkersUpgrade, hooks.AfterWorkersUpgrade), "the allowed step was taken back")
	case q.has(hooks.AfterControlPlaneUpgrade):
		return q.call(hooks.AfterControlPlaneUpgrade, reached, q.without(hooks.AfterControlPlaneUpgrade))
	case q.has(hooks.BeforeWorkersUpgrade) && !workersDue:
		return q.write(q.without(hooks.BeforeWorkersUpgrade, hooks.AfterWorkersUpgrade), "the workers skip this version")
	case workersDue && (q.has(hooks.BeforeWorkersUpgrade) || !q.has(hooks.AfterWorkersUpgrade) && (q.isAllowed() || q.next == "")):
		return q.call(hooks.BeforeWorkersUpgrade, q.before(q.route.Workers, current), q.without(hooks.BeforeWorkersUpgrade).with(hooks.AfterWorkersUpgrade))
	case q.has(hooks.AfterWorkersUpgrade) && (workersDue || !q.route.WorkersStable):
		return nil
	case q.has(hooks.AfterWorkersUpgrade):
		return q.call(hooks.AfterWorkersUpgrade, reached, q.without(hooks.AfterWorkersUpgrade))
	case q.has(hooks.AfterClusterUpgrade) && q.route.WorkersStable &&
		(q.next == "" || q.upgrade == current && cmp.Or(q.route.Workers, current) == current):
		return q.call(hooks.AfterClusterUpgrade, hooks.LifecycleRequest{KubernetesVersion: current}, q.without(hooks.AfterClusterUpgrade))
	case q.next == "" || !q.advances && !workersDue:
		return nil
	}
	return q.beforeStep()
}

// isAllowed reports whether BeforeClusterUpgrade has succeeded. Cluster API records no version.
func (q sequence) isAllowed() bool {
	return q.has(hooks.AfterClusterUpgrade) && cmp.Or(q.upgrade, q.target) == q.target
}

// beforeStep returns the hooks before the next version of the control plane.
func (q sequence) beforeStep() *hooks.Step {
	current := q.route.ControlPlane
	if !q.isAllowed() {
		after := q.with(hooks.AfterClusterUpgrade)
		after.upgrade = q.target
		return cmp.Or(q.heldByAnnotation(), q.call(hooks.BeforeClusterUpgrade, q.before(current, q.target), after))
	}
	after := q.with(hooks.AfterControlPlaneUpgrade)
	after.step = q.next
	if q.route.WorkersStopAt(q.next) {
		after = after.with(hooks.BeforeWorkersUpgrade, hooks.AfterWorkersUpgrade)
	}
	return q.call(hooks.BeforeControlPlaneUpgrade, q.before(current, q.next), after)
}

func (q sequence) before(from, to string) hooks.LifecycleRequest {
	return hooks.LifecycleRequest{FromKubernetesVersion: from, ToKubernetesVersion: to, UpgradePlan: q.route.UpgradePlan}
}

func (q sequence) heldByAnnotation() *hooks.Step {
	if q.next == "" || !q.route.ControlPlaneStable {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(q.Cluster.Annotations)) {
		if strings.HasPrefix(name, runtimev1.BeforeUpgradeAnnotationPrefix) {
			return &hooks.Step{Message: fmt.Sprintf("the upgrade to %s waits while the annotation %s is set", q.target, name)}
		}
	}
	return nil
}

// call returns the next step of a hook, whose success results in another record.
func (q sequence) call(hook hooks.Hook, request hooks.LifecycleRequest, after record) *hooks.Step {
	request.Cluster = hooks.StoredClusterOf(q.Cluster)
	occasion := fmt.Sprintf("%d/%s%s", q.Cluster.Generation, request.ToKubernetesVersion, request.KubernetesVersion)
	if step := q.Hooks[hook].Next(q.Now, hook, plan.RefTo(kind, q.Cluster), occasion, request); !step.Done {
		return &step
	}
	return q.write(after, fmt.Sprintf("hook %s is done", hook))
}

func (q sequence) write(after record, reason string) *hooks.Step {
	if !after.has(hooks.AfterControlPlaneUpgrade) {
		after.step = ""
	}
	if !after.has(hooks.AfterClusterUpgrade) {
		after.upgrade = ""
	}
	return &hooks.Step{Done: true, Actions: []plan.Action{hooks.Record(kind, q.Cluster, map[string]string{
		runtimev1.PendingHooksAnnotation:   hooks.Join(after.pending),
		runtimev1.AllowedUpgradeAnnotation: after.upgrade,
		runtimev1.AllowedStepAnnotation:    after.step,
	}, reason)}}
}
