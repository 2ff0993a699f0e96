// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// group is an owner of Machines, which have its label.
type group struct {
	kind        schema.GroupVersionKind
	name, label string
}

var (
	controlPlane = group{core.ControlPlaneKind, core.ControlPlaneName, clusterv1.MachineControlPlaneLabel}
	workers      = group{core.DeploymentKind, core.WorkersName, clusterv1.MachineDeploymentNameLabel}
	pool         = group{clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind), "c-pool", clusterv1.MachinePoolNameLabel}
	groups       = []group{controlPlane, workers, pool}
)

func (g group) has(machine metav1.Object) bool {
	_, found := machine.GetLabels()[g.label]
	return found
}

func (g group) members(sim *core.Simulation) []*clusterv1.Machine {
	return sim.Invariants.Machines(func(machine *clusterv1.Machine) bool { return g.has(machine) })
}

func replicasOf(owner *unstructured.Unstructured) int {
	replicas, _, _ := unstructured.NestedInt64(owner.Object, "spec", "replicas")
	return int(replicas)
}

// recentReplicas returns the numbers that a stale cache may show.
func (g group) recentReplicas(sim *core.Simulation) (numbers []int) {
	changes := sim.History[g.kind.GroupKind()]
	position := len(changes)
	for position > 0 && sim.Now.Sub(changes[position-1].At) < handover {
		position--
	}
	for _, state := range sim.StatesSince(g.kind.GroupKind(), types.NamespacedName{Namespace: core.Namespace, Name: g.name}, position) {
		numbers = append(numbers, replicasOf(state))
	}
	return numbers
}

// canJoin is false for workers while kubeadm accepts none of their templates: the whole control plane has a later minor version.
func (g group) canJoin(sim *core.Simulation) bool {
	planes := controlPlane.members(sim)
	isNew := func(machine *clusterv1.Machine) bool { return machine.Spec.Version == core.NewVersion }
	return g == controlPlane || len(slices.DeleteFunc(planes, isNew)) > 0 || core.Mentions(sim.Find(g.kind, g.name).Object["spec"], core.NewVersion)
}

// isFirstOfVersion reports whether a Machine has a version that none of its group has, although theirs would join the control plane.
func (g group) isFirstOfVersion(sim *core.Simulation, machine *clusterv1.Machine) bool {
	has := func(version string) func(*clusterv1.Machine) bool {
		return func(other *clusterv1.Machine) bool { return other.Spec.Version == version }
	}
	others := slices.DeleteFunc(g.members(sim), func(other *clusterv1.Machine) bool { return other.Name == machine.Name })
	return len(others) > 0 && !slices.ContainsFunc(others, has(machine.Spec.Version)) &&
		slices.ContainsFunc(controlPlane.members(sim), has(others[0].Spec.Version))
}
