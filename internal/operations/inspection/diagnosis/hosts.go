// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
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
	return slices.Contains(hostKinds, object.Kind) && slices.Contains(hostRootReasons, condition.Reason)
}

// hostMayFollow reports whether a blocked HostMachine can continue without a user. During a rollout, a new machine waits for the
// Host of an old one.
func hostMayFollow(tree clustertree.Tree, condition metav1.Condition) bool {
	if condition.Reason != hostsv1.NoHostFitsReason {
		return condition.Reason == hostsv1.HostUnreachableReason
	}
	for _, passing := range []string{"being cleaned", "not checked yet", "chosen by another machine"} {
		if strings.Contains(condition.Message, passing) {
			return true
		}
	}
	var outdated, starting bool
	for _, machine := range tree.Machines {
		switch list := machine.Status.Conditions; {
		case tree.HostOf(machine.Name) == "":
		case machine.DeletionTimestamp != nil:
			return true
		case conditions.HasStatus(list, clusterv1.UpToDateCondition, metav1.ConditionFalse):
			outdated = true
		case !conditions.HasStatus(list, clusterv1.AvailableCondition, metav1.ConditionTrue):
			starting = true
		}
	}
	return outdated && starting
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
