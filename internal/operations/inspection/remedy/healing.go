// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// forParts keeps the machine. It returns nil unless the agent has a finding.
func (a Advisor) forParts(cause diagnosis.Problem) []Suggestion {
	if cause.Condition.Type != healing.Condition {
		return nil
	}
	command := repairMachine(cause.GetNamespace(), cause.GetName())
	switch held, _ := healing.Held.First(cause.Facts); {
	case cause.Condition.Reason == healing.RepairingReason:
		return []Suggestion{advice("follow its repair:"), command}
	case held.Reason == healing.Later:
		return []Suggestion{advice("its repair begins when the other operation has ended"), describe(cause)}
	case held.Reason == "" || held.Reason == healing.OnRequest:
		return []Suggestion{advice("repair it; the machine and its volumes stay:"), command}
	case held.Reason == healing.NoMajority && a.Tree.Cluster != nil:
		return []Suggestion{
			advice("delete no Machine, and bring the other control planes back first. If there are none, or they are damaged too, see the ways to recover:"),
			run("slipway recover cluster %s%s --dry-run", a.Tree.Cluster.Name, operations.NamespaceFlag(cause.GetNamespace())),
		}
	default:
		return []Suggestion{advice("remove the obstacle to its repair. If the machine does not recover after that, run " + command.Text),
			machineLogs(cause.GetNamespace(), cause.GetName())}
	}
}

// tryRepair precedes other advice for a silent kubelet, a failed component or a stopped service, on a machine that can get the command.
func (a Advisor) tryRepair(cause diagnosis.Problem) []Suggestion {
	name, condition := cause.GetName(), cause.Condition
	owner := metav1.GetControllerOf(cause)
	stopped := owner != nil && condition.Type == hostsv1.HostHealthyCondition && hosts.ServicesStopped.Holds(cause.Facts)
	silent := condition.Status == metav1.ConditionUnknown && (condition.Type == clusterv1.NodeReadyCondition || condition.Type == clusterv1.NodeHealthyCondition)
	crashed := componentPods[condition.Type] != "" && (condition.Reason == controlplanev1.FailedReason || condition.Reason == controlplanev1.NotHealthyReason ||
		condition.Reason == controlplanev1.ProvisioningReason && diagnosis.FailedMachine(a.Tree, cause) != nil)
	if stopped {
		name = owner.Name
	} else if nodeName(cause.Object) == "" || !silent && !crashed {
		return nil
	}
	if a.Tree.InfraMachines[name] == nil {
		return nil
	}
	infra := clustertree.Of(a.Tree.InfraMachines[name])
	if a.Tree.HostOf(name) == "" && !machineimage.UsesContainers(infra) || !stopped && diagnosis.NotReady(infra) != nil {
		return nil
	}
	command, last := repairMachine(cause.GetNamespace(), name), healing.RecordOf(cause)
	restartFailed := last.Started && !last.Rebuild && failedDuring(last, condition)
	if condition.Type == controlplanev1.EtcdMemberHealthyCondition && restartFailed {
		command.Text += " --rebuild-etcd"
		return []Suggestion{advice("a restart has not helped; rebuild the member from the others, which sets its data aside:"), command}
	}
	return []Suggestion{advice("inspect the machine, and repair or restart its services; its volumes stay:"), command}
}

// failedDuring is false for the repair of an earlier fault.
func failedDuring(repair healing.Record, fault metav1.Condition) bool {
	return repair.Step == healing.Failed && repair.Since.After(fault.LastTransitionTime.Time)
}

// partMayRecover is false if the repair has failed, or is refused. A full disk and a lost majority are no reasons to give a machine up.
func partMayRecover(cause diagnosis.Problem) bool {
	c := cause.Condition
	held, _ := healing.Held.First(cause.Facts)
	return c.Type == healing.Condition && (c.Reason == healing.DiskFullReason || held.Reason == healing.NoMajority ||
		held.Reason != healing.Refused && !failedDuring(healing.RecordOf(cause), c))
}

func repairMachine(namespace, name string) Suggestion {
	return run("slipway repair machine %s%s", name, operations.NamespaceFlag(namespace))
}
