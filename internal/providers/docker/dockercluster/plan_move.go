// SPDX-License-Identifier: Apache-2.0

package dockercluster

import (
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
	"github.com/slipway-project/slipway/internal/providers/docker/origin"
)

// planPause changes no container. It only updates the engine's marker of a move: a cluster that moves into a file, or stays paused
// in its target, must not look like an orphan of its source either.
func planPause(s state, why string) plan.Decision {
	if hasContainers(s) {
		_, moving := s.Cluster.Annotations[clusterv1.MoveAnnotation]
		switch {
		case moving && s.Custody.Ours:
			release := operations.ReleaseCluster{ManagementID: s.id, Ref: s.target, Cluster: s.clusterKey}
			return plan.Act(clusterv1.PausedReason, why, operate(release, "the cluster is moving"))
		case !moving && s.Custody.Moving && len(s.Custody.Others) == 0:
			return plan.Act(clusterv1.PausedReason, why, takeCluster(s))
		}
	}
	return plan.Wait(clusterv1.PausedReason, why)
}

func takeCluster(s state) plan.Operate {
	return operate(operations.TakeCluster{ManagementID: s.id, Ref: s.target, Cluster: s.clusterKey}, "its move has ended here")
}

// hasContainers is false for a new cluster that only has the name of a moved one.
func hasContainers(s state) bool {
	if s.Cluster == nil || !s.Containers.OK() {
		return false
	}
	return s.ownsBalancer || slices.ContainsFunc(s.Containers.Value, func(c containers.Machine) bool { return findDockerMachine(s, c) != nil })
}

// planClaim adds the finalizer and the ID in one write. clusterctl move copies the annotation, and sets none itself. It is ready when
// containers may be created under the ID.
func planClaim(s state) (decided plan.Decision, ready bool) {
	annotated, invalid := origin.Annotated(s.DockerCluster)
	if invalid {
		return plan.Block("InvalidManagementID", fmt.Sprintf(
			"annotation %s is not the ID of a management cluster; remove it, and it is restored from the containers", clusterv1.ManagementIDAnnotation)), false
	}
	if machine := findUnreachableMachine(s); machine != nil {
		return plan.Block("ContainersNotFound", fmt.Sprintf(
			"another management cluster created %s %s, and this container engine has no container of the cluster; "+
				"connect the controllers to the engine that runs them, move the cluster back, or delete it", s.Kinds.MachineGVK().Kind, machine.Name),
		).RecheckAt(s.Now.Add(imageRecheck)), false
	}
	claimed := slices.Contains(s.DockerCluster.Finalizers, s.Kinds.ClusterFinalizer())
	if claimed && (s.ManagementID == "" || s.ManagementID == annotated) {
		return plan.Decision{}, true
	}
	claim := plan.AddFinalizer(s.kind, s.DockerCluster, s.Kinds.ClusterFinalizer())
	if s.ManagementID != "" {
		claim.Object.SetAnnotations(map[string]string{clusterv1.ManagementIDAnnotation: s.ManagementID})
	}
	if claimed {
		claim.Reason = "so that its containers are found after a move"
	}
	return plan.Act("Claiming", "", claim), false
}

// findUnreachableMachine returns a machine of a moved cluster that has no container on this engine. A new load balancer would hide
// that the cluster runs elsewhere.
func findUnreachableMachine(s state) *infrav1.DockerMachine {
	engineIsObserved := s.LoadBalancer.OK() && s.Containers.OK()
	if s.OwnID == "" || !engineIsObserved || s.ownsBalancer || hasContainers(s) {
		return nil
	}
	var first *infrav1.DockerMachine
	for _, machine := range s.Machines {
		if origin.HasOtherProviderID(machine, s.OwnID) && (first == nil || machine.Name < first.Name) {
			first = machine
		}
	}
	return first
}
