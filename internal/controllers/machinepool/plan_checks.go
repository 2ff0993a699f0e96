// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// replacementProblem explains why the pool cannot get a new host now; nil if it can.
func replacementProblem(s state) *plan.Decision {
	if message := machines.AboveMaximum(s.replicas, clusterv1.MaxReplicas); message != "" {
		return new(plan.Block("TooManyReplicas", message))
	}
	if problem := cmp.Or(referenceProblem(s, s.Infrastructure, s.template.InfrastructureRef), bootstrapProblem(s), preflight(s)); problem != nil {
		return problem
	}
	if ready := bootstrapReadyCondition(s); ready.Status != metav1.ConditionTrue {
		return new(plan.Wait(clusterv1.WaitingForBootstrapDataReason, cmp.Or(ready.Message, ready.Reason)))
	}
	return nil
}

func bootstrapProblem(s state) *plan.Decision {
	if !s.template.Bootstrap.ConfigRef.IsDefined() {
		return nil
	}
	return referenceProblem(s, s.Bootstrap, s.template.Bootstrap.ConfigRef)
}

// referenceProblem explains why the pool cannot use an object; nil if it can.
func referenceProblem(s state, referenced ReferencedObject, ref reference) *plan.Decision {
	object := ref.Kind + " " + ref.Name
	switch {
	case isTemplate(ref.Kind):
		return new(plan.Block("InvalidReference", fmt.Sprintf("%s is a template; change MachinePool %s to refer to a bootstrap configuration and an infrastructure machine pool, such as a KubeadmConfig and a DockerMachinePool", object, s.Pool.Name)))
	case referenced.Err != "":
		return new(plan.Block("ProviderMissing", object+" cannot be read: "+referenced.Err).For(ref.Kind, ref.Name).RecheckAt(s.Now.Add(recheckInterval)))
	case referenced.Object == nil && ptr.Deref(s.Pool.Status.Initialization.InfrastructureProvisioned, false) && !isFromTopology(s):
		return new(plan.Block(clusterv1.ObjectDoesNotExistReason, object+" does not exist; create it, or correct the reference").For(ref.Kind, ref.Name))
	case referenced.Object == nil:
		return new(plan.Wait(clusterv1.ObjectDoesNotExistReason, object+" does not exist; create it, or correct the reference").For(ref.Kind, ref.Name))
	case usableObject(s.Pool, referenced.Object) == nil:
		owner := metav1.GetControllerOf(referenced.Object)
		return new(plan.Block("NameTaken", fmt.Sprintf("%s belongs to %s %s; change MachinePool %s to refer to an object of its own", object, owner.Kind,
			owner.Name, s.Pool.Name)).
			For(ref.Kind, ref.Name))
	case referenced.Object.GetDeletionTimestamp() != nil:
		return new(plan.Wait(clusterv1.DeletingReason, object+" is being deleted"))
	default:
		return nil
	}
}

// isFromTopology reports whether the controller of the topology creates the objects of the pool, also after their deletion.
func isFromTopology(s state) bool {
	_, owned := s.Pool.Labels[clusterv1.ClusterTopologyOwnedLabel]
	return owned
}

func isTemplate(objectKind string) bool {
	return strings.HasSuffix(objectKind, clusterv1.TemplateSuffix)
}

// preflight explains why a new host could not join the control plane; nil if it can, or if the pool needs none.
func preflight(s state) *plan.Decision {
	if int(s.counted.Replicas) >= s.replicas && s.counted.outdated == 0 && !slices.ContainsFunc(s.owned, machines.AwaitsRemediation) {
		return nil
	}
	checks := machines.Preflight{Workers: s.Pool, TemplateOwner: kind.Kind + " " + s.Pool.Name, Version: s.template.Version, Kubeadm: s.template.Bootstrap.ConfigRef.Kind == "KubeadmConfig"}
	if s.ControlPlane.Object != nil {
		checks.ControlPlane = s.ControlPlane.Object
	} else if s.ControlPlane.Err != "" {
		return nil // the Cluster reports it
	}
	var running []string
	for _, machine := range s.Machines {
		if machines.IsControlPlane(machine) {
			checks.MachineVersions = append(checks.MachineVersions, machine.Spec.Version)
		} else if metav1.IsControlledBy(machine, s.Pool) {
			running = append(running, machine.Spec.Version)
		}
	}
	builtIn := s.template.InfrastructureRef.Kind == "DockerMachinePool" || s.template.InfrastructureRef.Kind == "DevMachinePool"
	checks.WindowClosed = s.Gate.Closed
	if s.Gate.Closed && builtIn { // other providers use the version of the spec
		checks.Version = machines.PoolVersion(running, checks.Version, checks.MachineVersions)
	}
	return checks.Run(s.Cluster)
}

// infraMachineProblem explains why an infrastructure machine gets no Machine; nil if all do.
func infraMachineProblem(s state) *plan.Decision {
	if !s.InfraMachines.OK() {
		return new(plan.Block("ProviderMissing", "the machines of the pool cannot be read: "+s.InfraMachines.Err).RecheckAt(s.Now.Add(recheckInterval)))
	}
	if _, taken := withoutMachine(s); len(taken) > 0 {
		return new(plan.Block("NameTaken", fmt.Sprintf("%s %s needs a Machine with its name, but that Machine has another host; delete one of the two", taken[0].GetKind(), taken[0].GetName())))
	}
	return nil
}
