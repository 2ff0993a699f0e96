// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	resourcehelper "k8s.io/component-helpers/resource"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// maxTargets limits the Nodes whose Pods and disks are read.
const maxTargets = 20

// candidates returns the Machines that a task may use. The best are up to date, so that a rollout moves a volume once, and then in the group
// of the source.
func (s *state) candidates() (list []*clusterv1.Machine) {
	wanted := cmp.Or(s.record.Target.Machine, s.spec.ToMachine)
	for i := range s.Machines {
		machine := &s.Machines[i]
		isWanted := wanted == machine.Name || wanted != "" && wanted == machine.Status.NodeRef.Name
		mayBeChosen := wanted == "" && (s.isRestore() || machine.Name != s.record.Source.Machine)
		if isWanted || mayBeChosen {
			list = append(list, machine)
		}
	}
	source := cmp.Or(named(s.Machines, s.record.Source.Machine), &clusterv1.Machine{})
	rank := func(m *clusterv1.Machine) string {
		return fmt.Sprintf("%t %t %t %t %04d %s", m != source,
			conditions.HasStatus(m.Status.Conditions, clusterv1.UpToDateCondition, metav1.ConditionFalse) || machines.HasOutdatedAuthorities(m),
			machines.HasDeleteAnnotation(m), m.Labels[clusterv1.MachineDeploymentNameLabel] != source.Labels[clusterv1.MachineDeploymentNameLabel],
			len(volumes.Guarded(m))*min(len(s.users), 1), m.Name) // claims without Pods may belong together
	}
	slices.SortFunc(list, func(a, b *clusterv1.Machine) int { return cmp.Compare(rank(a), rank(b)) })
	return list
}

// possibleNodes returns the Nodes whose Pods targets needs.
func (s *state) possibleNodes() (names []string) {
	checksTargets := s.record.Step == volumetasks.Checking || s.record.Step == volumetasks.Copying && !s.Job.Running
	if !s.switches() || s.refusal != "" || !checksTargets {
		return nil
	}
	for _, machine := range s.candidates() {
		if len(names) < maxTargets && s.unfit(machine) == "" {
			names = append(names, machine.Status.NodeRef.Name)
		}
	}
	return names
}

// targets returns the Machines on which the Pods may run, or else the reasons against each.
func (s *state) targets() (names []string, refusal string) {
	if !s.switches() {
		return nil, ""
	}
	var reasons []string
	for _, machine := range s.candidates() {
		if reason := s.unfit(machine); reason != "" {
			reasons = append(reasons, machine.Name+" "+reason)
		} else if _, read := s.live.Residents[machine.Status.NodeRef.Name]; read {
			names = append(names, machine.Name)
		}
	}
	switch wanted := cmp.Or(s.record.Target.Machine, s.spec.ToMachine); {
	case len(names) > 0:
		return names, ""
	case wanted != "" && len(reasons) == 0:
		return nil, fmt.Sprintf("the cluster has no Machine or Node %q; slipway get machines shows them", wanted)
	case wanted != "":
		return nil, "Machine " + reasons[0]
	}
	return nil, fmt.Sprintf("no Machine can take the volume (%s); add one with slipway scale", cmp.Or(plan.JoinFirst(reasons, 4, "; "), "there is no other"))
}

// taintDelay limits the wait for the controllers that remove their taints some seconds after a Node has become ready. Any controller can
// have such a taint, so a lasting one delays a refusal by this time.
const taintDelay = time.Minute

// openingNode returns the Node of a candidate that is in this gap; empty if there is none.
func (s *state) openingNode() string {
	for _, machine := range s.candidates() {
		node := cmp.Or(named(s.live.Nodes, machine.Status.NodeRef.Name), &corev1.Node{})
		isFresh := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
			return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue && s.Now.Sub(c.LastTransitionTime.Time).Abs() < taintDelay
		})
		if isFresh && !node.Spec.Unschedulable && (untolerated(node, &corev1.Pod{}) != "" || s.cutOff(node.Name) != "") {
			return node.Name
		}
	}
	return ""
}

// leavesService is false while a drain is blocked. That has neither a cordon nor a deadline.
func leavesService(machine *clusterv1.Machine) bool {
	update, care := inplace.RecordOf(machine), hostcare.RecordOf(machine)
	return update.OutOfService() && (!update.Blocked || update.Damaged) || care.Holds() && !care.Blocked
}

// unfit continues a sentence about a Machine; empty if it fits. It leaves out constraints of spread, and the affinities of other Pods.
func (s *state) unfit(machine *clusterv1.Machine) string {
	node := named(s.live.Nodes, machine.Status.NodeRef.Name)
	switch {
	case machine.Name == s.record.Source.Machine && !s.isRestore():
		return "has the volume already"
	case machines.Deleting(machine) || machines.AwaitsRemediation(machine):
		return "is being deleted or repaired"
	case node == nil || !s.isReady(node.Name):
		return "is not ready"
	case s.cutOff(node.Name) != "":
		return s.cutOff(node.Name)
	case !volumetasks.HasAgent(machine):
		return "is of another provider"
	case hostOf(node) != s.placeOf(machine).Host || s.rival(s.placeOf(machine)) != "":
		return "has a changed or shared label " + corev1.LabelHostname
	case node.Spec.Unschedulable || leavesService(machine):
		return "is cordoned"
	}
	// An absent Pod probably tolerates the taints of the source.
	absent := &corev1.Pod{}
	for _, taint := range cmp.Or(named(s.live.Nodes, s.record.Source.Node), &corev1.Node{}).Spec.Taints {
		absent.Spec.Tolerations = append(absent.Spec.Tolerations, corev1.Toleration{Key: taint.Key, Value: taint.Value, Effect: taint.Effect})
	}
	if taint := untolerated(node, absent); taint != "" && len(s.users) == 0 && s.spec.ToMachine == "" {
		return "has the taint " + taint
	}
	for _, pod := range s.users {
		if taint := untolerated(node, pod); taint != "" {
			return fmt.Sprintf("has the taint %s, which Pod %s does not tolerate", taint, pod.Name)
		}
		if matches, _ := nodeaffinity.GetRequiredNodeAffinity(pod).Match(node); !matches || !s.meetsAffinities(node, pod) {
			return "does not match the selector or the affinities of Pod " + pod.Name
		}
		if claim := s.outOfReach(node, pod); claim != "" {
			return fmt.Sprintf("cannot reach the claim %s of Pod %s", claim, pod.Name)
		}
	}
	return s.lack(node)
}

func untolerated(node *corev1.Node, pod *corev1.Pod) string {
	for _, taint := range node.Spec.Taints {
		if taint.Effect != corev1.TaintEffectPreferNoSchedule &&
			!slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return t.ToleratesTaint(logr.Discard(), &taint, true) }) {
			return taint.Key
		}
	}
	return ""
}

// meetsAffinities checks the terms about the Pod's own namespace.
func (s *state) meetsAffinities(node *corev1.Node, pod *corev1.Pod) bool {
	affinity := ptr.Deref(pod.Spec.Affinity, corev1.Affinity{})
	find := func(term corev1.PodAffinityTerm) (near, anywhere bool) {
		for i := range s.live.Pods {
			other := &s.live.Pods[i]
			coversNamespace := len(term.Namespaces) == 0 || slices.Contains(term.Namespaces, pod.Namespace)
			if coversNamespace && !hasEnded(other) && !s.uses(other) && selects(term.LabelSelector, other) {
				there, domain := named(s.live.Nodes, other.Spec.NodeName), node.Labels[term.TopologyKey]
				near = near || there != nil && domain != "" && there.Labels[term.TopologyKey] == domain
				anywhere = true
			}
		}
		return near, anywhere
	}
	for _, term := range ptr.Deref(affinity.PodAntiAffinity, corev1.PodAntiAffinity{}).RequiredDuringSchedulingIgnoredDuringExecution {
		if near, _ := find(term); near {
			return false
		}
	}
	for _, term := range ptr.Deref(affinity.PodAffinity, corev1.PodAffinity{}).RequiredDuringSchedulingIgnoredDuringExecution {
		if near, anywhere := find(term); anywhere && !near {
			return false
		}
	}
	return true
}

// outOfReach returns a claim of a Pod that stays at another place. A restore leaves out the claims on a failed source, which are restored next.
func (s *state) outOfReach(node *corev1.Node, pod *corev1.Pod) string {
	for _, name := range volumes.ClaimNames(pod) {
		claim := named(s.live.Claims, name)
		if claim == nil || s.covers(name) || isEphemeral(claim) || s.isStranded(claim) {
			continue
		}
		if volume := named(s.live.Volumes, claim.Spec.VolumeName); volume != nil && volume.Spec.NodeAffinity != nil && volume.Spec.NodeAffinity.Required != nil {
			if matches, _ := nodeaffinity.NewLazyErrorNodeSelector(volume.Spec.NodeAffinity.Required).Match(node); !matches {
				return name
			}
		}
	}
	return ""
}

// lack names a resource or a port that the other Pods of a Node have taken.
func (s *state) lack(node *corev1.Node) string {
	used, ports := corev1.ResourceList{}, map[string]bool{}
	add := func(pod *corev1.Pod) (lack string) {
		requests := resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{})
		for _, name := range slices.Sorted(maps.Keys(requests)) {
			sum := used[name]
			sum.Add(requests[name])
			used[name] = sum
			if sum.Cmp(node.Status.Allocatable[name]) > 0 {
				lack = fmt.Sprintf("has too little %s for Pod %s", name, pod.Name)
			}
		}
		for _, container := range pod.Spec.Containers {
			for _, port := range container.Ports {
				key := fmt.Sprint(port.HostIP, port.Protocol, port.HostPort)
				if port.HostPort != 0 && ports[key] {
					lack = fmt.Sprintf("has no free port %d for Pod %s", port.HostPort, pod.Name)
				}
				ports[key] = true
			}
		}
		return lack
	}
	for _, pod := range s.live.Residents[node.Name] {
		if !hasEnded(&pod) && (pod.Namespace != path.Dir(s.spec.Claim) || !s.uses(&pod)) {
			add(&pod)
		}
	}
	for _, pod := range s.users {
		if pod.DeletionTimestamp != nil && len(s.users) > 1 { // its successor is among the others
			continue
		}
		if lack := add(pod); lack != "" {
			return lack
		}
	}
	return ""
}
