// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// A faultRule returns the failure of a Machine that has joined its cluster; nil if it finds none.
type faultRule func(analysis, *clusterv1.Machine) *Problem

// faultRules have causes before their effects. The first two do not depend on the workload cluster's API.
var faultRules = []faultRule{analysis.brokenPart, analysis.failedHost, analysis.silentNode, analysis.failedMember, analysis.failedPod}

// podConditions repeat the last report of a kubelet.
var podConditions = []string{
	controlplanev1.APIServerPodHealthyCondition, controlplanev1.ControllerManagerPodHealthyCondition,
	controlplanev1.SchedulerPodHealthyCondition, controlplanev1.EtcdPodHealthyCondition,
}

// inService is false for a Machine whose creation, deletion, reboot or failed update explains its conditions.
func inService(machine *clusterv1.Machine) bool {
	care, update := hostcare.RecordOf(machine), inplace.RecordOf(machine)
	return machine.Status.NodeRef.IsDefined() && !machines.Deleting(machine) && !care.MayBeOff() && care.Step != hostcare.Failed && !update.Damaged
}

func hasFailed(machine *clusterv1.Machine) bool {
	ready := conditions.Find(machine.Status.Conditions, clusterv1.ReadyCondition)
	return ready != nil && ready.Status != metav1.ConditionTrue && isSetback(machine, *ready) && awaitedStart(clustertree.OfMachine(*machine)) == nil
}

// isSetback distinguishes a part that has stopped working from one that still starts. No field records that a Machine has been Ready.
func isSetback(machine *clusterv1.Machine, c metav1.Condition) bool {
	object := clustertree.OfMachine(*machine)
	longAfter := func(conditionType string) bool {
		reached := withStatus(object, conditionType, metav1.ConditionTrue)
		return reached != nil && c.LastTransitionTime.Sub(reached.LastTransitionTime.Time) > time.Minute
	}
	if updateOf(object) != nil {
		return false
	}
	return withStatus(object, clusterv1.HealthCheckSucceededCondition, metav1.ConditionFalse) != nil ||
		c.LastTransitionTime.Sub(machine.CreationTimestamp.Time) > 3*usualStart ||
		longAfter(clusterv1.NodeReadyCondition) || longAfter(controlplanev1.NodeKubeadmLabelsAndTaintsSetCondition)
}

// failedComponent returns a condition of a control plane's Machine. Ready includes none of these.
func (a analysis) failedComponent(machine *clusterv1.Machine, types ...string) *metav1.Condition {
	return findCondition(machine.Status.Conditions, func(c metav1.Condition) bool {
		return c.Status == metav1.ConditionFalse && slices.Contains(types, c.Type) && a.lostConnection() == nil && silence(machine) == nil && isSetback(machine, c)
	})
}

func silence(machine *clusterv1.Machine) *metav1.Condition {
	return findCondition(machine.Status.Conditions, func(c metav1.Condition) bool {
		return c.Type == clusterv1.NodeReadyCondition && c.Reason == clusterv1.NodeReadyUnknownReason
	})
}

func (a analysis) brokenPart(machine *clusterv1.Machine) *Problem {
	object := clustertree.OfMachine(*machine)
	if broken := withStatus(object, healing.Condition, metav1.ConditionFalse); broken != nil {
		return &Problem{Object: object, Condition: *broken, NeedsAction: healing.NeedsUser(object.Facts)}
	}
	return nil
}

// failedHost needs a second sign, because a node works without SSH.
func (a analysis) failedHost(machine *clusterv1.Machine) *Problem {
	affected := silence(machine) != nil || hasFailed(machine) || a.failedMember(machine) != nil ||
		machines.IsControlPlane(machine) && a.lostConnection() != nil && !inplace.RecordOf(machine).Active()
	if !affected || a.HostOf(machine.Name) == "" {
		return nil
	}
	object := clustertree.Of(a.InfraMachines[machine.Name])
	if failed := withStatus(object, hostsv1.HostHealthyCondition, metav1.ConditionFalse); failed != nil && hostNeedsAction(object, *failed) {
		return &Problem{Object: object, Condition: *failed, NeedsAction: true}
	}
	return nil
}

func (a analysis) silentNode(machine *clusterv1.Machine) *Problem {
	silent := silence(machine)
	if silent == nil || a.lostConnection() != nil || inplace.RecordOf(machine).Active() {
		return nil
	}
	p := &Problem{Object: clustertree.OfMachine(*machine), Condition: *silent}
	p.Condition.Message = a.place(machine) + " does not report, so the state of its Pods is unknown"
	if member := withStatus(p.Object, controlplanev1.EtcdMemberHealthyCondition, metav1.ConditionFalse); member != nil {
		p.Condition.Message += "; its etcd member is not healthy: " + member.Message
	}
	return p
}

// failedMember precedes the API server, which fails with its member.
func (a analysis) failedMember(machine *clusterv1.Machine) *Problem {
	object := clustertree.OfMachine(*machine)
	member := a.failedComponent(machine, controlplanev1.EtcdMemberHealthyCondition)
	if member == nil {
		return nil
	}
	p := &Problem{Object: object, Condition: *member}
	p.Condition.Message = "the etcd member of " + a.place(machine) + " is not healthy: " + member.Message
	if pod := withStatus(object, controlplanev1.EtcdPodHealthyCondition, metav1.ConditionFalse); pod != nil && pod.Reason != controlplanev1.ProvisioningReason {
		p.Condition.Message += "; " + pod.Message
	}
	return p
}

func (a analysis) failedPod(machine *clusterv1.Machine) *Problem {
	pod := a.failedComponent(machine, podConditions...)
	if pod == nil {
		return nil
	}
	p := &Problem{Object: clustertree.OfMachine(*machine), Condition: *pod}
	p.Condition.Message = strings.TrimSuffix(pod.Type, "PodHealthy") + " of " + a.place(machine) + ": " + pod.Message
	return p
}

func (a analysis) place(machine *clusterv1.Machine) string {
	if host := a.HostOf(machine.Name); host != "" {
		return "Node " + machine.Status.NodeRef.Name + " on Host " + host
	}
	return "Node " + machine.Status.NodeRef.Name
}

// faults returns at most one problem for each Machine, in the order of the rules.
func (a analysis) faults(rules ...faultRule) (list []Problem) {
	found := map[string]bool{}
	for _, rule := range rules {
		for i := range a.Machines {
			if machine := &a.Machines[i]; !found[machine.Name] && inService(machine) {
				if p := rule(a, machine); p != nil {
					list, found[machine.Name] = append(list, *p), true
				}
			}
		}
	}
	return list
}

// FailedMachine returns the Machine whose failure in service a problem reports; nil for other problems.
func FailedMachine(tree clustertree.Tree, p Problem) *clusterv1.Machine {
	machine := machineOf(tree, p.Object)
	if machine == nil || !inService(machine) {
		return nil
	}
	if hasFailed(machine) || slices.ContainsFunc(faultRules, func(rule faultRule) bool { return rule(analysis{tree}, machine) != nil }) {
		return machine
	}
	return nil
}
