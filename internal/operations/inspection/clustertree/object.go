// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
)

// Object is an object of any kind, with its conditions.
type Object struct {
	metav1.Object
	Kind       string
	Conditions []metav1.Condition
	// Outcomes and Facts are the conditions of the packages with these names, which Conditions lacks.
	Outcomes []outcomes.Outcome
	Facts    []metav1.Condition
}

func newObject(kind string, object metav1.Object, all []metav1.Condition) Object {
	o := Object{Object: object, Kind: kind, Conditions: all, Outcomes: outcomes.In(all)}
	if len(o.Outcomes) > 0 || slices.ContainsFunc(all, facts.Is) {
		o.Facts = slices.DeleteFunc(slices.Clone(all), func(c metav1.Condition) bool { return !facts.Is(c) })
		o.Conditions = slices.DeleteFunc(slices.Clone(all), func(c metav1.Condition) bool { return facts.Is(c) || outcomes.Is(c) })
	}
	return o
}

// String returns "Kind/name".
func (o Object) String() string { return o.Kind + "/" + o.GetName() }

// Of returns an object that was read by the contract.
func Of(object *contract.Object) Object {
	return newObject(object.GetKind(), object, object.Conditions())
}

// OfUnstructured returns an object of any kind.
func OfUnstructured(object *unstructured.Unstructured) Object { return Of(fromUnstructured(object)) }

// OfCluster returns a Cluster.
func OfCluster(cluster *clusterv1.Cluster) Object {
	return newObject(ClusterKind.Kind, cluster, cluster.Status.Conditions)
}

// OfMachine returns a Machine.
func OfMachine(machine clusterv1.Machine) Object {
	return newObject(MachineKind.Kind, &machine, machine.Status.Conditions)
}

// OfMachineSet returns a MachineSet.
func OfMachineSet(set clusterv1.MachineSet) Object {
	return newObject(MachineSetKind.Kind, &set, set.Status.Conditions)
}

// OfMachineDeployment returns a MachineDeployment.
func OfMachineDeployment(deployment clusterv1.MachineDeployment) Object {
	return newObject(MachineDeploymentKind.Kind, &deployment, deployment.Status.Conditions)
}

// OfMachinePool returns a MachinePool.
func OfMachinePool(pool clusterv1.MachinePool) Object {
	return newObject(MachinePoolKind.Kind, &pool, pool.Status.Conditions)
}

// OfSettings returns ClusterSettings.
func OfSettings(object *configv1.ClusterSettings) Object {
	return newObject(configv1.ClusterSettingsKind, object, object.Status.Conditions)
}

// OfResourceSet returns a ClusterResourceSet.
func OfResourceSet(set addonsv1.ClusterResourceSet) Object {
	return newObject(ClusterResourceSetKind.Kind, &set, set.Status.Conditions)
}

// ObservedGeneration returns the generation that the conditions are about; 0 if the object does not report it.
func (o Object) ObservedGeneration() int64 {
	switch object := o.Object.(type) {
	case *clusterv1.Cluster:
		return object.Status.ObservedGeneration
	case *clusterv1.Machine:
		return object.Status.ObservedGeneration
	case *clusterv1.MachineSet:
		return object.Status.ObservedGeneration
	case *clusterv1.MachineDeployment:
		return object.Status.ObservedGeneration
	case *clusterv1.MachinePool:
		return object.Status.ObservedGeneration
	case *configv1.ClusterSettings:
		return object.Status.ObservedGeneration
	case *addonsv1.ClusterResourceSet:
		return object.Status.ObservedGeneration
	case *contract.Object:
		observed, _, _ := unstructured.NestedInt64(object.Object, "status", "observedGeneration")
		return observed
	}
	return 0
}

// Objects returns all objects of the tree.
func (t Tree) Objects() []Object {
	var list []Object
	if t.Cluster != nil {
		list = append(list, OfCluster(t.Cluster))
	}
	provided := slices.Concat([]*contract.Object{t.Infrastructure, t.ControlPlane}, t.HealthChecks, t.Charts, t.Releases, t.Others)
	for _, machine := range t.Machines {
		provided = append(provided, t.BootstrapConfigs[machine.Name], t.InfraMachines[machine.Name])
		list = append(list, OfMachine(machine))
	}
	for _, pool := range t.MachinePools {
		provided = append(provided, t.PoolConfigs[pool.Name], t.InfraPools[pool.Name])
		list = append(list, OfMachinePool(pool))
	}
	for _, object := range provided {
		if object != nil {
			list = append(list, Of(object))
		}
	}
	for _, deployment := range t.MachineDeployments {
		list = append(list, OfMachineDeployment(deployment))
	}
	for _, set := range t.MachineSets {
		list = append(list, OfMachineSet(set))
	}
	for _, set := range t.ResourceSets {
		list = append(list, OfResourceSet(set))
	}
	return list
}

// Find returns an object by its kind and name; nil if the tree does not have it.
func (t Tree) Find(kind, name string) *Object {
	for _, object := range t.Objects() {
		if object.Kind == kind && object.GetName() == name {
			return &object
		}
	}
	return nil
}

// ControllerOf returns the object that controls another one; nil if the tree does not have it.
func (t Tree) ControllerOf(object metav1.Object) *Object {
	owner := metav1.GetControllerOf(object)
	if owner == nil {
		return nil
	}
	return t.Find(owner.Kind, owner.Name)
}

// MachineOfBootstrapConfig returns the Machine that refers to a bootstrap configuration; nil for other objects.
func (t Tree) MachineOfBootstrapConfig(object Object) *clusterv1.Machine {
	for i := range t.Machines {
		if config := t.BootstrapConfigs[t.Machines[i].Name]; config != nil && config.GetKind() == object.Kind && config.GetName() == object.GetName() {
			return &t.Machines[i]
		}
	}
	return nil
}

// Content returns all fields, with apiVersion and kind.
func (o Object) Content() map[string]any {
	if object, ok := o.Object.(*contract.Object); ok {
		return object.Object
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o.Object)
	if err != nil {
		return nil // all API types can be converted
	}
	version := clusterv1.GroupVersion
	switch o.Kind {
	case ClusterResourceSetKind.Kind:
		version = addonsv1.GroupVersion
	case configv1.ClusterSettingsKind:
		version = configv1.GroupVersion
	}
	content["apiVersion"], content["kind"] = version.String(), o.Kind
	return content
}

// HasOutcomes reports whether anything holds up a controller of the tree.
func (t Tree) HasOutcomes() bool {
	return slices.ContainsFunc(t.Objects(), func(o Object) bool { return len(o.Outcomes) > 0 })
}
