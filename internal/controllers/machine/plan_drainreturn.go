// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const (
	// retryPause follows a drain that looked possible and was given up, because each attempt stops Pods for minutes.
	retryPause = 2 * time.Hour
	// recoveryPatience is the time that a drain gives a replica which starts slowly, while it keeps no Pod down. Its step ends later.
	recoveryPatience = 20 * time.Minute
	// permissionLifetime is the time for which a blocked update relies on its owner's checks of the window and of the other Machines.
	permissionLifetime = 10 * time.Minute
)

// outlook tells whether a drain after which the Node returns can end (docs/adr/0124-drains-that-cannot-end.md).
type outlook struct {
	state
	played    drains.Drain
	obstacles []drains.Obstacle
	// begun is true while the Node has the cordon of this drain.
	begun, consent bool
}

// newOutlook needs the Node and its Pods.
func newOutlook(s state, pods classifiedPods) outlook {
	local := volumes.RecordOf(s.Machine).Volumes
	o := outlook{state: s, begun: hasUpdateCordon(s.Node.Value), consent: drains.AllowsOutage(s.Cluster, s.Machine), played: drains.Drain{
		Now: s.Now, Node: s.Node.Value.Name, Budgets: s.Drain.Value.Budgets, Around: s.Drain.Value.Around,
		Leaving: slices.Clone(pods.evict), Completing: slices.Concat(pods.completing, pods.completingLater),
		Pinned: func(pod *corev1.Pod) bool { return usesOneOf(local, pod) },
		Stays:  func(pod *corev1.Pod) bool { return !drainsForCare(s) && usesLocalVolume(s, pod) },
	}}
	for _, each := range pods.blocked {
		o.played.Leaving = append(o.played.Leaving, each.pod)
	}
	o.played.Leaving = append(o.played.Leaving, pods.nextBatches...)
	o.obstacles = o.played.Obstacles()
	return o
}

// awaitsNode reports whether another Node is on its way. Two drains that have begun must not wait for each other.
func (o outlook) awaitsNode(obstacle drains.Obstacle) bool {
	returns := func(node corev1.Node) bool { return node.Name != o.played.Node && drains.Returns(&node) }
	return obstacle.Kind == drains.Brief && (o.played.Around.Joining || !o.begun && slices.ContainsFunc(o.played.Around.Nodes, returns))
}

// lasts reports whether more waiting is unlikely to help.
func (o outlook) lasts(obstacle drains.Obstacle) bool {
	return !o.awaitsNode(obstacle) && evictionBlock{permanent: obstacle.Kind == drains.Lasting, since: obstacle.Since}.lasts(o.state)
}

// mayStop never covers a Pod of this program, without which nothing would continue.
func (o outlook) mayStop(obstacle drains.Obstacle) bool {
	return o.consent && !runsControllers(obstacle.Pod)
}

// stopsNow lets the other Pods of a budget recover first, so that replicas which can move are not down together.
// The setting is for drains that cannot end, so it waits as long as a drain without it. The annotation follows such a wait.
func (o outlook) stopsNow(obstacle drains.Obstacle) bool {
	patience := budgetPatience
	if obstacle.Kind == drains.Brief && !drains.HasConsent(o.Machine) {
		patience = recoveryPatience
	}
	return o.mayStop(obstacle) && o.lasts(obstacle) && (!obstacle.Recovering || o.Now.Sub(o.drain.start) >= patience)
}

// blocking returns the obstacles for which the drain does not begin, or is given up. An operator keeps its time while no Pod is down.
func (o outlook) blocking() []drains.Obstacle {
	harmless := !slices.ContainsFunc(o.played.Around.Pods, func(pod corev1.Pod) bool { return drains.IsUnschedulable(&pod) })
	return slices.DeleteFunc(slices.Clone(o.obstacles), func(obstacle drains.Obstacle) bool {
		switch {
		case o.mayStop(obstacle):
			return true
		case o.blocked: // an operator gets another chance, and a wait does not begin again
			return isOfOperator(obstacle)
		}
		recovers := obstacle.Kind == drains.Brief && obstacle.Recovering && o.Now.Sub(o.drain.start) < recoveryPatience
		return !o.lasts(obstacle) || recovers && (harmless || !o.begun) || obstacle.Kind == drains.AwaitsDrain && harmless
	})
}

// awaitsStoppedPod reports whether an obstacle may only seem to be gone: a VolumeTask has stopped a Pod, or its successor is not placed yet.
func (o outlook) awaitsStoppedPod() bool {
	isHold := func(pod corev1.Pod) bool {
		return pod.Labels[volumetasks.HoldLabel] != "" && pod.Status.Phase != corev1.PodFailed && pod.Status.Phase != corev1.PodSucceeded
	}
	returns := func(pod corev1.Pod) bool {
		return pod.Spec.NodeName == "" && o.played.Pinned(&pod) && o.Now.Sub(lifecycle.Created(&pod).Time) < budgetPatience
	}
	return slices.ContainsFunc(o.Drain.Value.Pods, isHold) || slices.ContainsFunc(o.played.Around.Pods, returns)
}

func isOfOperator(obstacle drains.Obstacle) bool {
	return obstacle.Kind == drains.AwaitsCordon || obstacle.Kind == drains.AwaitsDrain
}

// holdDrain keeps all Pods running while one of them cannot leave yet; nil if the drain may go on. A user's timeout ends any drain.
func holdDrain(s state) *plan.Decision {
	if s.deleting || !s.drain.deadline.IsZero() || !s.Node.OK() {
		return nil
	}
	o, problem := readOutlook(s)
	if problem != nil {
		return problem
	}
	awaited := slices.DeleteFunc(slices.Clone(o.obstacles), func(obstacle drains.Obstacle) bool {
		needsCordon := obstacle.Kind == drains.AwaitsCordon
		return o.stopsNow(obstacle) || obstacle.Kind == drains.AwaitsDrain || needsCordon && !s.Node.Value.Spec.Unschedulable || !needsCordon && o.begun
	})
	if len(awaited) == 0 {
		return nil
	}
	message := fmt.Sprintf("no Pod leaves Node %s until all can: %s", o.played.Node, describe(awaited))
	return new(recheckStep(s, s.drain, plan.Wait(s.drain.reason, records.Short(message))))
}

func readOutlook(s state) (outlook, *plan.Decision) {
	pods, problem := readPods(s)
	if problem != nil {
		return outlook{}, problem
	}
	return newOutlook(s, pods), nil
}

// followBlock records that a drain cannot end, which lifts its cordon, and that it can again; nil for a drain that is not blocked.
func followBlock(s state) *plan.Decision {
	switch {
	case s.drain.over || !s.drain.deadline.IsZero() || s.Node.OK() && s.Node.Value == nil:
		return unblock(s, false)
	case !s.Node.OK() && s.blocked:
		return new(waitForRead(s, s.drain, "the Node of the Machine cannot be read: "+s.Node.Err))
	case !s.Node.OK():
		return nil
	}
	o, problem := readOutlook(s)
	switch {
	case problem != nil && s.blocked:
		return problem
	case problem != nil:
		return nil
	}
	blocking, tried, detail := o.blocking(), s.update.Tried, s.update.Detail
	if drainsForCare(s) {
		tried, detail = s.care.Tried, s.care.Detail
	}
	pauses := s.blocked && !o.consent && s.Now.Sub(s.drain.start) < retryPause && o.played.Repeats(tried)
	// Without the cordon, such an obstacle seems to be gone.
	wouldRepeat := slices.ContainsFunc(blocking, func(obstacle drains.Obstacle) bool { return o.begun && obstacle.Unscheduled || isOfOperator(obstacle) })
	switch {
	case pauses:
	case len(blocking) == 0 && s.blocked && !o.consent && o.awaitsStoppedPod():
		return new(recheckStep(s, s.drain, plan.Block(drains.BlockedReason, detail)))
	case len(blocking) == 0:
		return unblock(s, o.consent)
	case wouldRepeat && !s.blocked:
		tried, detail = o.played.Fingerprint(), o.blockMessage(blocking, "was given up for two hours, or until the Nodes, the budgets or their Pods change")
	default:
		tried, detail = "", o.blockMessage(blocking, "cannot end, so it stops no Pod")
	}
	if noted := noteBlock(s, tried, detail); noted != nil {
		return noted
	}
	if !pauses && !slices.ContainsFunc(blocking, func(obstacle drains.Obstacle) bool { return !o.awaitsNode(obstacle) }) {
		return new(recheckStep(s, s.drain, plan.Wait(s.drain.reason, "the drain waits for another Node: "+describe(blocking))))
	}
	return new(recheckStep(s, s.drain, plan.Block(drains.BlockedReason, detail)))
}

// noteBlock returns nil if the record is current.
func noteBlock(s state, tried, detail string) *plan.Decision {
	reason := "its drain cannot end"
	if s.blocked {
		reason = inplace.DetailReason
	}
	update, care := s.update, s.care
	update.Blocked, update.Tried, update.Detail = true, tried, detail
	care.Blocked, care.Tried, care.Detail = true, tried, detail
	switch {
	case drainsForCare(s) && care != s.care:
		return new(plan.Act(care.Reason(), "", hostcare.Write(s.Machine, care, reason)))
	case !drainsForCare(s) && update != s.update:
		return new(plan.Act(clusterv1.InPlaceUpdatingReason, "", inplace.Write(s.Machine, update, reason)))
	}
	return nil
}

// unblock returns nil for a drain that is not blocked. A user who has decided does not wait a second time for the Pods of a budget.
func unblock(s state, decided bool) *plan.Decision {
	const reason = "its drain can end now"
	since := s.Now
	if decided {
		since = s.drain.start
	}
	switch {
	case !s.blocked:
		return nil
	case drainsForCare(s) && s.care.Step == hostcare.Waiting: // the reboot takes its turn again
		return new(plan.Act(s.care.Reason(), "", hostcare.Write(s.Machine, hostcare.Record{}, reason)))
	case drainsForCare(s):
		return new(hostcare.Advance(s.Machine, hostcare.Draining, since, reason))
	case s.Now.Sub(s.drain.start) > permissionLifetime:
		return new(route.CancelBecause(s.Machine, s.Now, reason+", so its update begins again"))
	}
	return new(plan.Act(clusterv1.InPlaceUpdatingReason, "", inplace.Write(s.Machine, s.update.At(inplace.Draining, since), reason)))
}

// blockMessage has the choices. The fix of each cause is in its own text.
func (o outlook) blockMessage(blocking []drains.Obstacle, verdict string) string {
	var choices string
	if slices.ContainsFunc(blocking, func(obstacle drains.Obstacle) bool { return !runsControllers(obstacle.Pod) }) {
		choices = fmt.Sprintf("; to stop such Pods anyway, set %s: true in the ClusterSettings, or for this drain run: %s",
			effective.DrainOutage, drains.ConsentCommand(o.Machine))
	}
	if drainsForCare(o.state) {
		choices += "; to keep them running, run: " + o.care.EndCommand(clusterKey(o.state))
	}
	// The records of other controllers put their own words before this text, and have the same limit.
	const room = 150
	causes := fmt.Sprintf("the drain of Node %s %s: %s", o.played.Node, verdict, describe(blocking))
	return strings.TrimRight(records.ShortBefore(causes, choices+strings.Repeat(" ", room)), " ")
}

// describe groups Pods by their causes.
func describe(obstacles []drains.Obstacle) string {
	var causes, parts []string
	pods := map[string][]*corev1.Pod{}
	for _, obstacle := range obstacles {
		if pods[obstacle.Message] == nil {
			causes = append(causes, obstacle.Message)
		}
		pods[obstacle.Message] = append(pods[obstacle.Message], obstacle.Pod)
	}
	for _, cause := range causes {
		parts = append(parts, podsWith(pods[cause], cause))
	}
	return strings.Join(parts, "; ")
}

// allowOutage takes the Pods that a user allows to stop out of those that block the drain: one for each cause, as the others may wait.
func (p *classifiedPods) allowOutage(s state) {
	if s.deleting {
		return
	}
	o, stopping := newOutlook(s, *p), map[string]bool{}
	for _, obstacle := range o.obstacles {
		blocked := slices.IndexFunc(p.blocked, func(each blockedPod) bool { return each.pod == obstacle.Pod })
		switch completing := slices.Index(p.completing, obstacle.Pod); {
		case !o.mayStop(obstacle) && blocked >= 0 && !o.lasts(obstacle):
			p.blocked[blocked].cause.permanent = false // its budget may be settling, or an operator may remove it
		case !o.mayStop(obstacle) || blocked < 0 && completing < 0:
		case completing >= 0:
			p.stop, p.completing = append(p.stop, obstacle.Pod), slices.Delete(p.completing, completing, completing+1)
		case o.stopsNow(obstacle) && len(p.evict) == 0 && !stopping[obstacle.Message]:
			p.stop, p.blocked = append(p.stop, obstacle.Pod), slices.Delete(p.blocked, blocked, blocked+1)
			stopping[obstacle.Message] = true
		default:
			p.blocked[blocked].cause = evictionBlock{brief: true, message: "waits for the other Pods of its budget, and is stopped if they do not become ready"}
		}
	}
}

// stops deletes Pods with their grace periods.
func stops(s state, pods []*corev1.Pod) (actions []plan.Action) {
	for _, pod := range pods {
		ref := plan.RefTo(podKind, pod)
		ref.Cluster = clusterKey(s)
		actions = append(actions, plan.Delete{Ref: ref, Takes: plan.Nothing, Reason: "it cannot be evicted, and a user allows its outage"})
	}
	return actions
}
