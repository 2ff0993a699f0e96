// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"cmp"
	"fmt"
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// withoutMachine returns the infrastructure machines that need a Machine, divided by whether its name is free. An object with
// a Machine as controller needs none: the cache may still show it after both were deleted.
func withoutMachine(s state) (free, taken []*contract.Object) {
	names, referenced := map[string]bool{}, map[reference]bool{}
	for _, machine := range s.Machines {
		names[machine.Name], referenced[machine.Spec.InfrastructureRef] = true, true
	}
	for _, object := range s.InfraMachines.Value {
		switch owner := metav1.GetControllerOf(object); {
		case referenced[referenceTo(object)], object.GetDeletionTimestamp() != nil, owner != nil && owner.Kind == machineKind.Kind:
		case names[object.GetName()]:
			taken = append(taken, object)
		default:
			free = append(free, object)
		}
	}
	return free, taken
}

func machineCreates(s state) []plan.Action {
	if s.infrastructure == nil || s.replicas > clusterv1.MaxReplicas {
		return nil
	}
	var creates []plan.Action
	free, _ := withoutMachine(s)
	for _, object := range free {
		machine := machineTemplate(s)
		machine.Name, machine.Spec.InfrastructureRef = object.GetName(), referenceTo(object)
		machine.Spec.Version = cmp.Or(annotatedVersion(s, object), s.template.Version)
		creates = append(creates, plan.Create{Object: plan.Intent(machineKind, machine), Reason: "its provider has added a host to the pool"})
		if len(creates) == maxActions {
			break
		}
	}
	return creates
}

// machineTemplate returns the fields that all Machines of the pool have in common.
func machineTemplate(s state) *clusterv1.Machine {
	labels := map[string]string{}
	maps.Copy(labels, s.Pool.Spec.Template.Labels)
	maps.Copy(labels, machines.PoolLabels(s.Pool))
	return &clusterv1.Machine{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.Pool.Namespace, Labels: labels, Annotations: s.Pool.Spec.Template.Annotations,
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.Pool, true)}, Finalizers: []string{clusterv1.MachineFinalizer},
		},
		Spec: clusterv1.MachineSpec{
			ClusterName: s.Pool.Spec.ClusterName, Bootstrap: clusterv1.Bootstrap{DataSecretName: new("")},
			MinReadySeconds: s.template.MinReadySeconds, ReadinessGates: s.template.ReadinessGates, Deletion: s.template.Deletion, Taints: s.template.Taints,
		},
	}
}

func annotatedVersion(s state, infraMachine *contract.Object) string {
	if infraMachine == nil {
		return ""
	}
	return s.normalizedVersion(infraMachine.GetAnnotations()[clusterv1.PoolMachineVersionAnnotation])
}

// machineVersion follows the kubelet unless the provider states the version, because some providers upgrade hosts in place.
func machineVersion(s state, machine *clusterv1.Machine) string {
	kubelet := ""
	if info := machine.Status.NodeInfo; info != nil {
		kubelet = s.normalizedVersion(info.KubeletVersion)
	}
	return cmp.Or(annotatedVersion(s, s.infraMachines[machine.Spec.InfrastructureRef]), kubelet, machine.Spec.Version)
}

// retiredMachineDeletes deletes the Machines of hosts that the provider has removed. A missing infrastructure machine is not
// enough while the pool lists the host: a restore may create it later than its Machine.
func retiredMachineDeletes(s state) []plan.Action {
	if !s.InfraMachines.OK() {
		return nil
	}
	var deletes []plan.Action
	for _, machine := range s.owned {
		object := s.infraMachines[machine.Spec.InfrastructureRef]
		retired := object == nil && !s.listsHost(machine.Spec.ProviderID) || object != nil && object.GetDeletionTimestamp() != nil
		if retired && !machines.Deleting(machine) {
			deletes = append(deletes, plan.Delete{Ref: plan.RefTo(machineKind, machine), Takes: plan.Elsewhere, Reason: "its infrastructure machine was deleted"})
		}
	}
	return deletes
}

// remediations answer health checks. The provider replaces the hosts of deleted Machines.
func remediations(s state) []plan.Action {
	answer := conditions.False(clusterv1.OwnerRemediatedCondition, clusterv1.MachineDeletingReason, "it is being deleted, and the provider of its pool replaces it")
	problem := replacementProblem(s)
	var actions []plan.Action
	for _, machine := range s.owned {
		var condition metav1.Condition
		switch {
		case machines.AwaitsRemediation(machine) && volumes.Held(machine):
			condition = conditions.False(answer.Type, volumes.AtRiskReason, volumes.Message(volumes.RepairHost, machine))
		case machines.AwaitsRemediation(machine) && problem != nil:
			condition = conditions.False(answer.Type, clusterv1.RemediationDeferredReason, "no replacement can be created: "+problem.Outcome.Message)
		case machines.RemediationRequested(machine):
			condition = answer
		}
		actions = appendAction(actions, machines.ApplyCondition(machine, condition, s.Now, name, "remediation", "to answer its health check"))
		if condition.Reason == volumes.AtRiskReason {
			continue
		}
		if machines.AwaitsRemediation(machine) && problem == nil {
			actions = append(actions, plan.Delete{
				Ref: plan.RefTo(machineKind, machine), Takes: losses.OfMachine(s.Cluster, machine), Reason: "it is unhealthy and will be replaced",
			})
		}
	}
	return actions
}

// machineUpdates includes Machines that are being deleted, so that a new timeout ends a blocked drain.
func machineUpdates(s state) []plan.Action {
	fields := append([]string{"/metadata/labels", "/metadata/annotations", "/spec/version"}, machines.InPlaceFields("/spec")...)
	wanted := machineTemplate(s)
	var actions []plan.Action
	for _, machine := range s.owned {
		wanted.Spec.Version = machineVersion(s, machine)
		if patch, needed := plan.SyncFields(machineKind, machine, plan.Intent(machineKind, wanted), name, "its MachinePool or its host has changed", fields...); needed {
			actions = append(actions, patch)
		} else if !machines.Deleting(machine) {
			actions = appendAction(actions, machines.ApplyCondition(machine, upToDateCondition(s, machine), s.Now, name, "up-to-date", "to compare it with its MachinePool"))
		}
	}
	return actions
}

func upToDateCondition(s state, machine *clusterv1.Machine) metav1.Condition {
	running, stated := machineVersion(s, machine), annotatedVersion(s, s.infraMachines[machine.Spec.InfrastructureRef])
	if !s.hasVersion(running) || stated != "" && s.template.Version != "" && stated != s.template.Version {
		return conditions.False(clusterv1.UpToDateCondition, clusterv1.NotUpToDateReason, fmt.Sprintf("version %s, %s required", cmp.Or(running, "unknown"), s.template.Version))
	}
	if object := s.infraMachines[machine.Spec.InfrastructureRef]; object != nil {
		if why, outdated := object.GetAnnotations()[clusterv1.PoolMachineOutdatedAnnotation]; outdated {
			return conditions.False(clusterv1.UpToDateCondition, clusterv1.NotUpToDateReason, why)
		}
	}
	return conditions.True(clusterv1.UpToDateCondition, clusterv1.UpToDateReason, "")
}
