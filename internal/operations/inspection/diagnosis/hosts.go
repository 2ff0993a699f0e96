// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var (
	hostKinds = []string{hostsv1.HostKind, hostsv1.HostMachineKind, hostsv1.HostClusterKind}
	// hostRootReasons need action if they are the root cause. They end no wait: a host may be rebooting, and its node works without SSH.
	hostRootReasons = []string{
		hostsv1.HostUnreachableReason, hostsv1.HostKeyChangedReason, hostsv1.LoginFailedReason, hostsv1.SudoFailedReason, hostsv1.InvalidEndpointReason,
		string(hostsv1.HostQuarantined), "MachineMissing", "ChecksFailed",
	}
)

func hostNeedsAction(object clustertree.Object, condition metav1.Condition) bool {
	passes := object.Kind == hostsv1.HostMachineKind && HeldBy(clustertree.Tree{}, object, outcomes.Waiting).Reason == condition.Reason
	return slices.Contains(hostKinds, object.Kind) && slices.Contains(hostRootReasons, condition.Reason) && !passes
}

// unhealthyHosts returns the problems of Hosts whose Machines are ready, which nothing else in a Cluster reports.
func unhealthyHosts(tree clustertree.Tree, object clustertree.Object) []Problem {
	var list []Problem
	for _, machine := range tree.Machines {
		infra := tree.InfraMachines[machine.Name]
		onHost := infra != nil && infra.GetKind() == hostsv1.HostMachineKind
		if object.Kind != clustertree.ClusterKind.Kind || !onHost || !isReady(clustertree.OfMachine(machine)) {
			continue
		}
		if failed := withStatus(clustertree.Of(infra), hostsv1.HostHealthyCondition, metav1.ConditionFalse); failed != nil {
			list = append(list, Problem{Object: clustertree.Of(infra), Condition: *failed, NeedsAction: true})
		}
	}
	return list
}
