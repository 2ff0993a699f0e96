// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// analysis finds the dependencies between the objects of one cluster.
type analysis struct{ clustertree.Tree }

// children returns, by kind, the objects below an object that must be ready before it, in the order of their creation. For
// an object that is being deleted, they are the objects that must be deleted before it.
var children = map[string]func(analysis, clustertree.Object) []clustertree.Object{
	clustertree.ClusterKind.Kind:           analysis.childrenOfCluster,
	clustertree.MachineDeploymentKind.Kind: analysis.childrenOfMachineDeployment,
	clustertree.MachineSetKind.Kind:        analysis.childrenOfMachineSet,
	clustertree.MachinePoolKind.Kind:       analysis.childrenOfMachinePool,
	clustertree.MachineKind.Kind:           analysis.childrenOfMachine,

	clustertree.ClusterResourceSetBindingKind.Kind: analysis.childrenOfBinding,
	helmv1.HelmChartProxyKind:                      analysis.childrenOfChart,
}

func (a analysis) childrenOfBinding(clustertree.Object) []clustertree.Object {
	return each(a.ResourceSets, clustertree.OfResourceSet)
}

// childrenOfChart has no releases while the chart has a problem of its own.
func (a analysis) childrenOfChart(chart clustertree.Object) []clustertree.Object {
	return slices.DeleteFunc(each(a.Releases, clustertree.Of), func(release clustertree.Object) bool {
		return charts.ChartOf(release) != chart.GetName() || a.chartIsBlocked(chart)
	})
}

func (a analysis) children(object clustertree.Object) []clustertree.Object {
	if a.isControlPlane(object) {
		return a.childrenOfControlPlane(object)
	}
	if list := children[object.Kind]; list != nil {
		return list(a, object)
	}
	return nil
}

// isControlPlane also works for control planes of other providers.
func (a analysis) isControlPlane(object clustertree.Object) bool {
	return a.ControlPlane != nil && object.Kind == a.ControlPlane.GetKind() && object.GetName() == a.ControlPlane.GetName()
}

func (a analysis) childrenOfCluster(cluster clustertree.Object) []clustertree.Object {
	infrastructure, controlPlane, workers := objects(a.Infrastructure), objects(a.ControlPlane), a.workers()
	if cluster.GetDeletionTimestamp() != nil {
		// The deletion of each part starts when the previous part is deleted.
		for _, part := range [][]clustertree.Object{workers, controlPlane, infrastructure} {
			if len(part) > 0 {
				return part
			}
		}
		return nil
	}
	var resourceSets []clustertree.Object
	if a.Cluster != nil && ptr.Deref(a.Cluster.Status.Initialization.ControlPlaneInitialized, false) {
		resourceSets = each(a.ResourceSets, clustertree.OfResourceSet)
	}
	return slices.Concat(infrastructure, controlPlane, resourceSets, workers, a.releases(cluster))
}

// workers returns the MachineDeployments and MachinePools, and the MachineSets and Machines without an owner.
func (a analysis) workers() []clustertree.Object {
	all := slices.Concat(each(a.MachineDeployments, clustertree.OfMachineDeployment), each(a.MachineSets, clustertree.OfMachineSet), each(a.WorkerMachines(), clustertree.OfMachine))
	all = slices.DeleteFunc(all, func(o clustertree.Object) bool {
		return o.Kind != clustertree.MachineDeploymentKind.Kind && metav1.GetControllerOf(o) != nil
	})
	return append(all, each(a.MachinePools, clustertree.OfMachinePool)...)
}

func (a analysis) childrenOfControlPlane(controlPlane clustertree.Object) []clustertree.Object {
	list := each(a.ControlPlaneMachines(), clustertree.OfMachine)
	deletedWithCluster := controlPlane.GetDeletionTimestamp() != nil && a.Cluster != nil && a.Cluster.DeletionTimestamp != nil
	hasWorkers := len(a.MachineDeployments)+len(a.MachinePools) > 0
	if deletedWithCluster && hasWorkers && len(list) > 0 {
		list = append(a.workers(), list...)
	}
	return deletedWith(controlPlane, list)
}

func (a analysis) childrenOfMachineDeployment(deployment clustertree.Object) []clustertree.Object {
	return deletedWith(deployment, each(a.MachineSetsOf(deployment), clustertree.OfMachineSet))
}

func (a analysis) childrenOfMachineSet(set clustertree.Object) []clustertree.Object {
	return deletedWith(set, each(a.MachinesOfSet(set), clustertree.OfMachine))
}

// childrenOfMachinePool has the infrastructure pool last, because it also waits for the Machines.
func (a analysis) childrenOfMachinePool(pool clustertree.Object) []clustertree.Object {
	return deletedWith(pool, slices.Concat(objects(a.PoolConfigs[pool.GetName()]), each(a.MachinesOfSet(pool), clustertree.OfMachine), objects(a.InfraPools[pool.GetName()])))
}

// childrenOfMachine returns the bootstrap configuration and the infrastructure machine. A Machine that is being deleted waits
// for one after the other.
func (a analysis) childrenOfMachine(machine clustertree.Object) []clustertree.Object {
	bootstrap, infra := objects(a.BootstrapConfigs[machine.GetName()]), objects(a.InfraMachines[machine.GetName()])
	if machine.GetDeletionTimestamp() == nil {
		return append(bootstrap, infra...)
	}
	switch NotReady(machine).Reason {
	case clusterv1.WaitingForBootstrapDeletionReason:
		return bootstrap
	case clusterv1.WaitingForInfrastructureDeletionReason:
		return infra
	}
	return nil
}

// deletedWith omits children that are not being deleted, if the parent is.
func deletedWith(parent clustertree.Object, children []clustertree.Object) []clustertree.Object {
	if parent.GetDeletionTimestamp() == nil {
		return children
	}
	return slices.DeleteFunc(children, func(child clustertree.Object) bool { return child.GetDeletionTimestamp() == nil })
}

func each[T any](list []T, convert func(T) clustertree.Object) []clustertree.Object {
	var converted []clustertree.Object
	for _, item := range list {
		converted = append(converted, convert(item))
	}
	return converted
}

// objects returns a list with the object, or an empty list for nil.
func objects(object *contract.Object) []clustertree.Object {
	if object == nil {
		return nil
	}
	return []clustertree.Object{clustertree.Of(object)}
}

// prerequisite returns the object that another one waits for although it is not below it; nil if there is none. The condition is that by
// which the object is not ready.
func (a analysis) prerequisite(object clustertree.Object, condition metav1.Condition) *clustertree.Object {
	switch pending := a.pendingMachine(object); {
	case a.isOutdated(object, condition):
		return a.ControllerOf(object)
	case pending != nil && a.Infrastructure != nil && !ptr.Deref(a.Cluster.Status.Initialization.InfrastructureProvisioned, false):
		return first(objects(a.Infrastructure))
	case pending != nil && a.joinIsOnHold(pending.Name):
		return a.joiningMachine()
	case WaitsForEtcdRemoval(object), a.waitsForInitialization(object, pending):
		return first(objects(a.ControlPlane))
	}
	return nil
}

func first(list []clustertree.Object) *clustertree.Object {
	if len(list) == 0 {
		return nil
	}
	return &list[0]
}

// isOutdated reports whether the owner must replace the Machines.
func (a analysis) isOutdated(object clustertree.Object, condition metav1.Condition) bool {
	return object.Kind == clustertree.MachineKind.Kind && condition.Type == clusterv1.UpToDateCondition ||
		object.Kind == clustertree.MachineSetKind.Kind && condition.Type == clusterv1.MachinesUpToDateCondition
}

// pendingMachine returns the Machine whose bootstrap data the object has not created yet; nil for other objects.
func (a analysis) pendingMachine(object clustertree.Object) *clusterv1.Machine {
	machine := a.MachineOfBootstrapConfig(object)
	if machine == nil || a.Cluster == nil || a.BootstrapConfigs[machine.Name].DataSecretCreated() {
		return nil
	}
	return machine
}

// joinIsOnHold reports whether a control-plane Machine must wait until another one has joined.
func (a analysis) joinIsOnHold(machine string) bool {
	config := a.BootstrapConfigs[machine]
	if config == nil || config.DataSecretCreated() {
		return false
	}
	_, onHold := config.GetAnnotations()[bootstrapv1.HoldJoinAnnotation]
	return onHold
}

// joiningMachine returns the control-plane Machine that is joining, or else the control plane, which selects the next one.
func (a analysis) joiningMachine() *clustertree.Object {
	for _, machine := range a.ControlPlaneMachines() {
		if candidate := clustertree.OfMachine(machine); !a.joinIsOnHold(machine.Name) && NotReady(candidate) != nil {
			return &candidate
		}
	}
	return first(objects(a.ControlPlane))
}

// waitsForInitialization applies to pending Machines, except the first of the control plane, and to the objects of a MachinePool.
func (a analysis) waitsForInitialization(object clustertree.Object, machine *clusterv1.Machine) bool {
	if a.ControlPlane == nil || ptr.Deref(a.Cluster.Status.Initialization.ControlPlaneInitialized, false) {
		return false
	}
	if owner := metav1.GetControllerOf(object); machine == nil {
		return owner != nil && owner.Kind == clustertree.MachinePoolKind.Kind && object.GetDeletionTimestamp() == nil
	}
	return !machines.IsControlPlane(machine) || slices.ContainsFunc(a.ControlPlaneMachines(), func(other clusterv1.Machine) bool {
		config := a.BootstrapConfigs[other.Name]
		return other.Name != machine.Name && config != nil && config.DataSecretCreated()
	})
}
