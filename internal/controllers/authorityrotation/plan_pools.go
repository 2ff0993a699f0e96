// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// waitForPoolMachines waits until each host of a MachinePool has a Machine to mark, because hosts exist before their Machines.
// It returns nil when they have.
func waitForPoolMachines(s Snapshot) *plan.Decision {
	for i := range s.Pools {
		pool := &s.Pools[i]
		if have, want := len(authorities.MachinesOfPool(s.Machines, pool)), max(len(pool.Spec.ProviderIDList), int(ptr.Deref(pool.Spec.Replicas, 1))); have < want {
			return new(plan.Wait("WaitingForMachinePool", fmt.Sprintf("MachinePool %s has Machines for %d of its %d hosts", pool.Name, have, want)).RecheckAt(s.Now.Add(recheckInterval)))
		}
	}
	return nil
}

// deletePoolMachines deletes one marked Machine of each MachinePool, whose provider then replaces the host. The contract has no
// other way to request that. tasks are the steps that a user has to take first, by Machine.
func deletePoolMachines(s Snapshot) (actions []plan.Action, tasks map[types.UID]string) {
	tasks = map[types.UID]string{}
	for i := range s.Pools {
		own := authorities.MachinesOfPool(s.Machines, &s.Pools[i])
		switch problem, machine := poolProblem(s, &s.Pools[i]), nextPoolMachine(&s.Pools[i], own); {
		case problem == nil && machine != nil && !s.Gate.Closed:
			actions = append(actions, plan.Delete{
				Ref: plan.RefTo(machineKind, machine), Takes: losses.OfSurplus(s.Cluster, machine), Reason: machines.OutdatedAuthoritiesMessage,
			})
		case problem != nil && problem.Outcome.Kind == plan.Blocked:
			for j := range own {
				tasks[own[j].UID] = problem.Outcome.Message
			}
		}
	}
	return actions, tasks
}

// poolProblem explains why a deleted Machine would get no replacement now; nil if it would.
func poolProblem(s Snapshot, pool *clusterv1.MachinePool) *plan.Decision {
	if metav1.HasAnnotation(pool.ObjectMeta, clusterv1.PausedAnnotation) {
		return new(block(s, fmt.Sprintf("resume MachinePool %s, which is paused", pool.Name)))
	}
	if bootstrap := meta.FindStatusCondition(pool.Status.Conditions, clusterv1.BootstrapConfigReadyCondition); bootstrap != nil && bootstrap.Status != metav1.ConditionTrue {
		return new(block(s, fmt.Sprintf("correct the bootstrap configuration of MachinePool %s, which gets no new hosts: %s", pool.Name, bootstrap.Message)))
	}
	template, ref := &pool.Spec.Template.Spec, s.Cluster.Spec.ControlPlaneRef
	return machines.Preflight{
		Workers: pool, TemplateOwner: "MachinePool " + pool.Name, Version: template.Version, Kubeadm: template.Bootstrap.ConfigRef.Kind == "KubeadmConfig",
		ControlPlane: versionedControlPlane{ref, s.ControlPlaneVersion}, MachineVersions: controlPlaneVersions(s),
	}.Run(s.Cluster)
}

// versionedControlPlane leaves the running versions to the Machines, because the control plane's status is not watched.
type versionedControlPlane struct {
	ref     clusterv1.ContractVersionedObjectReference
	version string
}

func (c versionedControlPlane) GetKind() string           { return c.ref.Kind }
func (c versionedControlPlane) GetName() string           { return c.ref.Name }
func (c versionedControlPlane) DesiredVersion() string    { return c.version }
func (c versionedControlPlane) RunningVersions() []string { return nil }

// nextPoolMachine prefers an unavailable Machine. It returns nil until the last replacement is available.
func nextPoolMachine(pool *clusterv1.MachinePool, own []clusterv1.Machine) *clusterv1.Machine {
	if len(own) < int(ptr.Deref(pool.Spec.Replicas, 1)) {
		return nil
	}
	var next *clusterv1.Machine
	for i := range own {
		machine := &own[i]
		switch marked, available := machines.HasOutdatedAuthorities(machine), machines.Available(machine); {
		case machines.Deleting(machine), machines.Unreachable(machine), !marked && !available:
			return nil
		case marked && !volumes.Pinned(machine) && (next == nil || !available):
			next = machine
		}
	}
	return next
}
