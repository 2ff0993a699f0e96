// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Group is a control plane, a MachineDeployment, a MachinePool, or a MachineSet without an owner.
type Group struct {
	clustertree.Object
	contract.Replicas
	ControlPlane bool
	Machines     []clusterv1.Machine
}

// Groups returns the groups of machines of a cluster, the control plane first.
func Groups(tree clustertree.Tree) (groups []Group) {
	if tree.ControlPlane != nil {
		groups = append(groups, Group{clustertree.Of(tree.ControlPlane), tree.ControlPlane.Replicas(), true, tree.ControlPlaneMachines()})
	}
	add := func(object clustertree.Object, list []clusterv1.Machine) {
		group := Group{Object: object, Machines: list}
		group.Replicas = (&contract.Object{Unstructured: group.Unstructured(), Contract: contract.V1Beta2}).Replicas()
		groups = append(groups, group)
	}
	for _, deployment := range tree.MachineDeployments {
		add(clustertree.OfMachineDeployment(deployment), tree.MachinesOfDeployment(&deployment))
	}
	for _, pool := range tree.MachinePools {
		add(clustertree.OfMachinePool(pool), tree.MachinesOfSet(&pool))
	}
	for _, set := range tree.MachineSets {
		if metav1.GetControllerOf(&set) == nil {
			add(clustertree.OfMachineSet(set), tree.MachinesOfSet(&set))
		}
	}
	return groups
}

// Unstructured returns the object of the group.
func (g Group) Unstructured() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: g.Content()}
}

// FindGroup returns the group of an object.
func FindGroup(tree clustertree.Tree, object *unstructured.Unstructured) (Group, error) {
	title, namespace := object.GetKind()+" "+object.GetName(), operations.NamespaceFlag(object.GetNamespace())
	if tree.Cluster == nil {
		return Group{}, fmt.Errorf("%s belongs to no Cluster; see: %s", title,
			shell.Command("slipway why %s/%s%s", strings.ToLower(object.GetKind()), object.GetName(), namespace))
	}
	for _, group := range Groups(tree) {
		if group.Kind == object.GetKind() && group.GetName() == object.GetName() {
			return group, nil
		}
	}
	if owner := metav1.GetControllerOf(object); owner != nil && object.GetKind() == clusterv1.MachineSetKind {
		return Group{}, fmt.Errorf("%s follows its owner; use %s/%s", title, strings.ToLower(owner.Kind), owner.Name)
	}
	return Group{}, operations.UsageErrorf("%s is no group of machines; use a cluster, a control plane, a machinedeployment or a machinepool", title)
}
