// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// Controller returns the MachineSet controller.
func Controller() engine.Controller[Snapshot, clusterv1.MachineSetStatus] {
	return engine.Controller[Snapshot, clusterv1.MachineSetStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.MachineSet{}),
			engine.Watches(&clusterv1.Machine{}, setsOfMachine),
			engine.Watches(&clusterv1.Machine{}, setsOfControlPlaneMachine).WhenChanged(watchedControlPlaneMachineFields),
			engine.Watches(&clusterv1.Cluster{}, setsOfCluster).WhenChanged(watchedClusterFields),
			gates.Input(setsOfCluster),
			gates.ClusterInput(setsOfCluster),
			gates.SettingsInput(setsOfCluster),
			gates.HostsInput(setsOfCluster),
			engine.Watches(&clusterv1.MachineDeployment{}, setsOfDeployment),
			engine.WatchesContract("BootstrapConfigTemplate", setsOfTemplate),
			engine.WatchesContract("InfraMachineTemplate", setsOfTemplate),
			engine.WatchesContract("ControlPlane", setsOfControlPlane).WhenChanged(watchedControlPlaneFields),
			engine.WatchesContract("BootstrapConfig", setsOfMachineObject),
			engine.WatchesContract("InfraMachine", setsOfMachineObject),
			extensions.Input(),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(machineKind, "create", "delete", "patch", "patch status"),
			engine.Writes(corev1.SchemeGroupVersion.WithKind("Secret"), "create"),
			engine.WritesContract("BootstrapConfig", "create", "patch"),
			engine.WritesContract("InfraMachine", "create", "patch"),
		},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.MachineSet == nil {
				return nil
			}
			return s.MachineSet
		},
		Plan:       Plan,
		Invariants: invariants,
		// The MachineDeployment waits for these fields before the next step of a rollout.
		PromptStatusFields:    []string{"observedGeneration", "replicas"},
		DebouncedStatusFields: []string{"selector", "replicas", "readyReplicas", "availableReplicas", "upToDateReplicas", "versions"},
		Concurrency:           50,
	}
}

// setsOfMachine returns the controller of a Machine or, if it has none, the MachineSets that adopt it.
func setsOfMachine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	if owner := metav1.GetControllerOf(object); owner != nil {
		if owner.Kind != kind.Kind {
			return nil
		}
		return []engine.Key{{Namespace: object.GetNamespace(), Name: owner.Name}}
	}
	return setsWhere(ctx, reader, object.GetNamespace(), func(set *clusterv1.MachineSet) bool {
		return matchesSelector(set, object.GetLabels())
	})
}

// setsOfControlPlaneMachine returns the MachineSets that compare their version with the one of a control-plane Machine.
func setsOfControlPlaneMachine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine, ok := object.(*clusterv1.Machine)
	if !ok || machines.ControlPlaneVersion(machine) == "" {
		return nil
	}
	return setsWhere(ctx, reader, machine.Namespace, func(set *clusterv1.MachineSet) bool {
		return set.Spec.ClusterName == machine.Spec.ClusterName
	}, indexes.ForCluster(machine.Spec.ClusterName))
}

func setsOfCluster(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return setsWhere(ctx, reader, cluster.GetNamespace(), func(set *clusterv1.MachineSet) bool {
		return set.Spec.ClusterName == cluster.GetName()
	}, indexes.ForCluster(cluster.GetName()))
}

// setsOfControlPlane returns the MachineSets of the Cluster that owns a control plane.
func setsOfControlPlane(ctx context.Context, reader engine.Reader, controlPlane client.Object) []engine.Key {
	var keys []engine.Key
	for _, cluster := range engine.OwnerKeys(controlPlane, clusterv1.GroupVersion.WithKind("Cluster").GroupKind()) {
		keys = append(keys, setsWhere(ctx, reader, controlPlane.GetNamespace(), func(set *clusterv1.MachineSet) bool {
			return set.Spec.ClusterName == cluster.Name
		}, indexes.ForCluster(cluster.Name))...)
	}
	return keys
}

func setsOfDeployment(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	deployment, ok := object.(*clusterv1.MachineDeployment)
	if !ok {
		return nil
	}
	return setsWhere(ctx, reader, deployment.GetNamespace(), func(set *clusterv1.MachineSet) bool {
		return metav1.IsControlledBy(set, deployment)
	}, indexes.ForCluster(deployment.Spec.ClusterName))
}

// setsOfTemplate returns the MachineSets that refer to a template.
func setsOfTemplate(ctx context.Context, reader engine.Reader, template client.Object) []engine.Key {
	templateKind := template.GetObjectKind().GroupVersionKind()
	refers := func(ref clusterv1.ContractVersionedObjectReference) bool {
		return ref.APIGroup == templateKind.Group && ref.Kind == templateKind.Kind && ref.Name == template.GetName()
	}
	return setsWhere(ctx, reader, template.GetNamespace(), func(set *clusterv1.MachineSet) bool {
		return refers(set.Spec.Template.Spec.InfrastructureRef) || refers(set.Spec.Template.Spec.Bootstrap.ConfigRef)
	}, indexes.Referencing(template.GetName()))
}

// setsOfMachineObject returns the MachineSets of the Machine that owns a bootstrap or infrastructure object.
func setsOfMachineObject(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	var keys []engine.Key
	for _, key := range engine.OwnerKeys(object, machineKind.GroupKind()) {
		machine := &clusterv1.Machine{}
		if err := reader.Get(ctx, key, machine); err == nil {
			keys = append(keys, setsOfMachine(ctx, reader, machine)...)
		}
	}
	return keys
}

func setsWhere(ctx context.Context, reader engine.Reader, namespace string, matches func(*clusterv1.MachineSet) bool, options ...client.ListOption) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.MachineSetList{}, matches, append(options, client.InNamespace(namespace))...)
}

// watchedClusterFields leaves out the status of a Cluster, which changes with each Machine.
func watchedClusterFields(cluster client.Object) string {
	return fmt.Sprint(cluster.GetGeneration(), cluster.GetDeletionTimestamp() != nil, cluster.GetAnnotations()[clusterv1.EtcdRestoreAnnotation])
}

// watchedControlPlaneMachineFields returns the fields of a control-plane Machine that preflight checks read; empty for a
// worker.
func watchedControlPlaneMachineFields(object client.Object) string {
	machine, ok := object.(*clusterv1.Machine)
	if !ok || machines.ControlPlaneVersion(machine) == "" {
		return ""
	}
	return machine.Spec.ClusterName + " " + machines.ControlPlaneVersion(machine)
}

// watchedControlPlaneFields returns the fields that preflight checks read, and the owners: a new control plane has none at
// first, and its creation then reconciles no MachineSet.
func watchedControlPlaneFields(object client.Object) string {
	content, ok := object.(*unstructured.Unstructured)
	if !ok {
		return object.GetResourceVersion()
	}
	controlPlane := contract.Object{Unstructured: content, Contract: contract.V1Beta2}
	return fmt.Sprint(controlPlane.DesiredVersion(), controlPlane.RunningVersions(), engine.OwnerKeys(object, clusterv1.GroupVersion.WithKind("Cluster").GroupKind()))
}
