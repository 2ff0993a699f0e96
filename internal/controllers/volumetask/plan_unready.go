// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// A source whose Node is not ready may have no kubelet that stops Pods, while their containers still write. Its agent then freezes or
// ends them (docs/adr/0122-data-without-a-kubelet.md).

// longestFence limits the grace period that the agent gives containers.
const longestFence = 2 * time.Minute

func (s *state) sourceIsReady() bool { return s.isReady(s.record.Source.Node) }

// kubeletPatience is how long a Node may be not ready, as after a boot or a restart of its kubelet, before a policy works without it.
const kubeletPatience = 3 * time.Minute

func (s *state) isScheduled() bool {
	return s.Task.Labels[volumetasks.CreatorLabel] == volumetasks.ByPolicy
}

// awaitKubelet returns nil unless the Node of the source is likely to be ready again soon. A task would otherwise end Pods without a hold,
// or save them with another consistency than a user has chosen.
func (s *state) awaitKubelet() *plan.Decision {
	source, node := named(s.Machines, s.record.Source.Machine), named(s.live.Nodes, s.record.Source.Node)
	if s.isRestore() || s.sourceIsReady() || source == nil || node == nil {
		return nil
	}
	if care := hostcare.RecordOf(source); care.MayBeOff() && s.Now.Sub(care.Since).Abs() < startTimeout {
		return s.awaitHostCare(source.Name)
	}
	justFailed := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && s.Now.Sub(c.LastTransitionTime.Time).Abs() < kubeletPatience
	})
	if justFailed && s.isScheduled() {
		return s.wait("waiting up to %s for Node %s to be ready again", kubeletPatience, node.Name)
	}
	return nil
}

// spareWriters returns nil unless a scheduled backup would end Pods that nothing can start again. Nobody watches it, and they may still serve.
func (s *state) spareWriters() *plan.Decision {
	if !s.isBackup() || !s.isScheduled() || s.sourceIsReady() {
		return nil
	}
	return s.fail("Node %s is not ready; `%s` saves the data, but its Pods may then stay stopped, because a freeze has failed: %s",
		s.record.Source.Node, s.command("backup"), s.record.FreezeProblem)
}

// refuseSilentSource is for a Node that is not ready, and whose agent does not answer either.
func (s *state) refuseSilentSource() *plan.Decision {
	source := named(s.Machines, s.record.Source.Machine)
	if hostcare.RecordOf(source).MayBeOff() {
		return s.awaitHostCare(source.Name)
	}
	return s.block("Machine %s with the volume is not ready, and does not answer (%s); switch it on, correct the address of its Host, "+
		"or if its disk is lost, restore a backup", source.Name, s.Job.Err)
}

func (s *state) awaitHostCare(machine string) *plan.Decision {
	return new(s.wait("the host of Machine %s reboots, or is in maintenance", machine).AsPlanned())
}

// sourceIsExcluded is true for a Node that takes no new Pods, because it has lost its network.
func (s *state) sourceIsExcluded() bool {
	node := named(s.live.Nodes, s.record.Source.Node)
	return node != nil && slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool { return taint.Key == corev1.TaintNodeNetworkUnavailable })
}

// freezeWithoutKubelet changes a consistency that needs the kubelet or the scheduler. Pods that a backup stopped could not start again.
func (s *state) freezeWithoutKubelet() {
	_, noContainer := s.lastPass()
	stops := s.record.Consistency == storagev1.ConsistencyStop && s.record.FreezeProblem == ""
	if !s.sourceIsReady() && (stops || noContainer != "") || stops && s.sourceIsExcluded() && len(s.users) > 0 {
		s.freezeInstead()
	}
}

func (s *state) freezeInstead() {
	s.record.InsteadOf, s.record.Consistency = s.record.Consistency, storagev1.ConsistencyFreeze
}

// tryOtherConsistency returns nil unless the last pass on such a source cannot succeed, and another way to save the data is left.
// Commands need the container runtime, and a freeze needs room on the disk.
func (s *state) tryOtherConsistency() *plan.Decision {
	run, noContainer := s.lastPass()
	failed := s.Job.Verb == run.Verb && s.Job.Inputs == run.Inputs && !s.Job.Running && s.Job.Err != ""
	switch {
	case s.record.Consistency == storagev1.ConsistencyCommands && !s.sourceIsReady() && (failed || noContainer != ""):
		s.freezeInstead()
		return s.advance(volumetasks.Finishing)
	case s.record.InsteadOf == storagev1.ConsistencyStop && failed && (!s.sourceIsReady() || !s.sourceIsExcluded()):
		s.record.Consistency, s.record.InsteadOf, s.record.FreezeProblem = storagev1.ConsistencyStop, "", s.Job.Err
		return s.advance(volumetasks.Copying)
	}
	return nil
}

// leaveHold is for a Node that turns out to have failed before it has started the hold. No Pod was stopped yet.
func (s *state) leaveHold() *plan.Decision {
	if !s.isBackup() || s.record.FreezeProblem != "" {
		if refused := s.spareWriters(); refused != nil {
			return refused
		}
		return s.withoutHold(true, "is not ready")
	}
	s.record.Hold, s.record.Stopped = 0, time.Time{}
	s.freezeInstead()
	return s.advance(volumetasks.Finishing)
}

// fence returns nil when no container writes on a source that is not ready. The claims have no volumes by now. The Pods are deleted first,
// so that a kubelet that returns starts none of them, and vanish only afterwards, so that no owner replaces one that still writes.
func (s *state) fence(placed []*corev1.Pod) *plan.Decision {
	if s.sourceIsReady() || s.record.Source.Machine == "" || s.record.Fenced || s.record.Unfenced {
		return nil
	}
	if undeleted := where(placed, func(pod *corev1.Pod) bool { return pod.DeletionTimestamp == nil }); len(undeleted) > 0 {
		return s.stopPods(undeleted, false)
	}
	run := volumetasks.Run{Verb: volumetasks.Fence, Grace: graceOf(placed)}
	switch running := s.await(run, plan.Nothing, "stopping the containers on Machine "+s.record.Source.Machine+" without its kubelet"); {
	case running != nil:
		return running
	case s.Job.Err == "":
		s.record.Fenced = true
		return s.save("its containers have ended")
	case !s.isRestore():
		return s.fail("Node %s is not ready, and its containers may still write: %s", s.record.Source.Node, s.Job.Err)
	}
	s.record.Unfenced = true
	s.record.Warning = records.Short(fmt.Sprintf("if Machine %s runs, its Pods may still write to the old data, so switch it off (%s)",
		s.record.Source.Machine, s.Job.Err))
	return s.save("a user has given the old data up")
}

// graceOf has the default for Pods that were deleted by force.
func graceOf(pods []*corev1.Pod) time.Duration {
	seconds := []int64{corev1.DefaultTerminationGracePeriodSeconds}
	if len(pods) > 0 {
		seconds = nil
	}
	for _, pod := range pods {
		seconds = append(seconds, ptr.Deref(pod.Spec.TerminationGracePeriodSeconds, corev1.DefaultTerminationGracePeriodSeconds))
	}
	return time.Duration(min(slices.Max(seconds), int64(longestFence/time.Second))) * time.Second
}

// mayHaveWorked is true for a Pod that is unready, or was evicted, only because its Node has failed, and for the successor of such a Pod.
func (s *state) mayHaveWorked(pod *corev1.Pod) bool {
	getsSuccessor := pod.DeletionTimestamp == nil || metav1.GetControllerOfNoCopy(pod) != nil
	return s.switches() && !s.sourceIsReady() && getsSuccessor
}
