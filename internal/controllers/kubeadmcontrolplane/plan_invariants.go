// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// invariants returns the rules that no plan for a KubeadmControlPlane may break. They derive the facts from the snapshot
// again, and check the actions without the code that chose them.
func invariants(snapshot Snapshot, decided plan.Plan[controlplanev1.KubeadmControlPlaneStatus]) []string {
	s := newState(snapshot)
	var broken []string
	created, memberships := 0, 0
	for _, action := range decided.Actions {
		problem := ""
		switch action := action.(type) {
		case plan.Create:
			if action.Object.GetKind() == machineKind.Kind {
				created++
			}
			if s.ControlPlane.DeletionTimestamp != nil {
				problem = "an object would be created for a control plane that is being deleted"
			}
		case plan.Delete:
			machine := s.machine(action.Ref.Name)
			problem = deletionProblem(s, machine)
			if machine != nil && !machine.noMember {
				memberships++
			}
		case plan.Operate:
			memberships++
			if remove, ok := action.Operation.(etcd.RemoveMember); ok && !s.Etcd.Value.Without(remove.Member.ID).HasQuorum() {
				problem = fmt.Sprintf("etcd would lose its quorum: %s", s.Etcd.Value.Without(remove.Member.ID))
			}
			if _, ok := action.Operation.(etcdcare.Defragment); ok {
				problem = defragmentationProblem(s)
			}
		case plan.Patch:
			switch {
			case removesAnnotation(action, preTerminateHook):
				problem = hookProblem(s, s.machine(action.Ref.Name))
			case removesAnnotation(action, bootstrapv1.HoldJoinAnnotation):
				memberships++
			}
		}
		if problem != "" {
			broken = append(broken, fmt.Sprintf("%s: %s", action, problem))
		}
	}
	if memberships > 1 && s.ControlPlane.DeletionTimestamp == nil {
		broken = append(broken, fmt.Sprintf("the etcd membership would change %d times at once", memberships))
	}
	if limit := s.replicas + s.maxSurge; len(s.all)+created > limit && (created > 1 || created == 1 && anyHealthy(s.active)) {
		broken = append(broken, fmt.Sprintf("%d Machines would be created beside %d, and at most %d are allowed", created, len(s.all), limit))
	}
	if created > 1 && !s.initialized {
		broken = append(broken, fmt.Sprintf("%d Machines would be created before the control plane is initialized", created))
	}
	if recordedInitialized(snapshot) && !ptr.Deref(decided.Status.Initialization.ControlPlaneInitialized, false) {
		broken = append(broken, "status.initialization.controlPlaneInitialized would go back to false")
	}
	return broken
}

// deletionProblem explains why a Machine may not be deleted; empty when it may.
func deletionProblem(s *state, machine *machineState) string {
	switch {
	case s.ControlPlane.DeletionTimestamp != nil && len(s.Workers) > 0:
		return "the control plane would be deleted before the workers"
	case s.ControlPlane.DeletionTimestamp != nil:
		return ""
	case machine == nil:
		return "it is not a Machine of this control plane"
	case machine.noMember:
		return ""
	case !s.Etcd.OK():
		return "the quorum of etcd without it is unknown"
	}
	left := s.Etcd.Value.Without()
	if machine.member != nil {
		left = s.Etcd.Value.Without(machine.member.ID)
	}
	if !left.HasQuorum() {
		return fmt.Sprintf("etcd would lose its quorum: %s", left)
	}
	return ""
}

// hookProblem explains why the host of a deleted Machine may not be released; empty when it may.
func hookProblem(s *state, machine *machineState) string {
	switch {
	case machine == nil:
		return "it is not a Machine of this control plane"
	case s.ControlPlane.DeletionTimestamp != nil, s.Cluster != nil && s.Cluster.DeletionTimestamp != nil, s.holdsNoData, machine.noMember:
		return ""
	case machine.member == nil && s.Etcd.OK() && s.Etcd.Value.WithUnhealthyVoter().HasQuorum():
		return ""
	default:
		return "it has an etcd member, or may still get one"
	}
}

// machine is nil when the control plane has no Machine of that name.
func (s *state) machine(name string) *machineState {
	if at := slices.IndexFunc(s.all, func(machine *machineState) bool { return machine.Name == name }); at >= 0 {
		return s.all[at]
	}
	return nil
}

func removesAnnotation(patch plan.Patch, annotation string) bool {
	path := "/metadata/annotations/" + strings.ReplaceAll(annotation, "/", "~1")
	return slices.ContainsFunc(patch.Operations, func(operation plan.PatchOperation) bool { return operation.Op == "remove" && operation.Path == path })
}
