// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// hostRootReasons need action if they are the root cause, although they block no controller while the node works without SSH.
var hostRootReasons = []string{
	hostsv1.HostUnreachableReason, hostsv1.HostKeyChangedReason, hostsv1.LoginFailedReason, hostsv1.SudoFailedReason, hostsv1.InvalidEndpointReason,
	string(hostsv1.HostQuarantined), "MachineMissing", "ChecksFailed",
}

func hostNeedsAction(object clustertree.Object, condition metav1.Condition) bool {
	passes := HeldBy(clustertree.Tree{}, object, outcomes.Waiting, outcomes.Planned).Reason == condition.Reason
	return strings.HasPrefix(object.Kind, hostsv1.HostKind) && slices.Contains(hostRootReasons, condition.Reason) && !passes
}

// unhealthyHosts returns the problems of Hosts whose Machines are ready, except the one on which the HostCluster is blocked.
func unhealthyHosts(tree clustertree.Tree, object clustertree.Object) []Problem {
	var list []Problem
	for _, machine := range tree.Machines {
		infra := tree.InfraMachines[machine.Name]
		onHost := infra != nil && infra.GetKind() == hostsv1.HostMachineKind
		if object.Kind != clustertree.ClusterKind.Kind || !onHost || !isReady(clustertree.OfMachine(machine)) {
			continue
		}
		if tree.Infrastructure == nil || HeldBy(tree, clustertree.Of(tree.Infrastructure), outcomes.Blocked).Awaited.Name != tree.HostOf(machine.Name) {
			list = append(list, having(clustertree.Of(infra), metav1.ConditionFalse, hostsv1.HostHealthyCondition)...)
		}
	}
	return list
}

// hostWarnings returns the edited files and filling disks of a Cluster, or of the Machine that an object is or belongs to.
func hostWarnings(tree clustertree.Tree, object clustertree.Object) (list []Problem) {
	own := machineOf(tree, object)
	for _, machine := range tree.Machines {
		concerned := object.Kind == clustertree.ClusterKind.Kind || own != nil && own.Name == machine.Name
		if infra := tree.InfraMachines[machine.Name]; concerned && infra != nil && machine.DeletionTimestamp == nil {
			list = append(list, having(clustertree.Of(infra), metav1.ConditionFalse, hosts.DiskSpaceCondition, hosts.UneditedCondition)...)
		}
	}
	return list
}
