// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/reconciling"
)

// Controller returns the MachineDeployment controller.
func Controller() engine.Controller[Snapshot, clusterv1.MachineDeploymentStatus] {
	return engine.Controller[Snapshot, clusterv1.MachineDeploymentStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.MachineDeployment{}),
			engine.Watches(&clusterv1.MachineSet{}, deploymentsOfSet),
			engine.Watches(&clusterv1.Machine{}, deploymentOfMachine),
			engine.Watches(&clusterv1.Machine{}, waitingDeployments).WhenChanged(watchedControlPlaneFields),
			engine.Watches(&clusterv1.Cluster{}, deploymentsOfCluster).WhenChanged(watchedClusterFields),
			gates.Input(deploymentsOfCluster),
			gates.ClusterInput(deploymentsOfCluster),
			gates.SettingsInput(deploymentsOfCluster),
			gates.HostsInput(deploymentsOfCluster),
			gates.TemplatesInput(),
			gates.MachineTemplatesInput(),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch", "patch status"),
			engine.Writes(setKind, "create", "patch", "delete"),
		},
		Observe: observe,
		Remaining: func(s Snapshot, shown clusterv1.MachineDeploymentStatus) string {
			return reconciling.OfGroup(shown.Conditions, s.Deployment.Spec.Replicas, shown.Replicas, shown.UpToDateReplicas, shown.AvailableReplicas)
		},
		Object: func(s Snapshot) client.Object {
			if s.Deployment == nil {
				return nil
			}
			return s.Deployment
		},
		Plan:                  Plan,
		Invariants:            invariants,
		DebouncedStatusFields: []string{"selector", "replicas", "readyReplicas", "availableReplicas", "upToDateReplicas", "versions", "phase"},
		Concurrency:           50,
	}
}

// deploymentOfMachine returns the MachineDeployment that controls the MachineSet of a Machine.
func deploymentOfMachine(ctx context.Context, reader engine.Reader, machine client.Object) []engine.Key {
	owner := metav1.GetControllerOf(machine)
	if owner == nil || owner.Kind != setKind.Kind {
		return nil
	}
	set := &clusterv1.MachineSet{}
	if err := reader.Get(ctx, engine.Key{Namespace: machine.GetNamespace(), Name: owner.Name}, set); err != nil {
		return nil
	}
	return engine.OwnerKeys(set, kind.GroupKind())
}

// deploymentsOfSet returns the controller of a MachineSet or, if it has none, the MachineDeployments that adopt it.
func deploymentsOfSet(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	if metav1.GetControllerOf(object) != nil {
		return engine.OwnerKeys(object, kind.GroupKind())
	}
	set, ok := object.(*clusterv1.MachineSet)
	if !ok {
		return nil
	}
	return engine.KeysWhere(ctx, reader, &clusterv1.MachineDeploymentList{}, func(deployment *clusterv1.MachineDeployment) bool {
		return canAdopt(deployment, set)
	}, client.InNamespace(set.Namespace))
}

func deploymentsOfCluster(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &clusterv1.MachineDeploymentList{}, func(deployment *clusterv1.MachineDeployment) bool {
		return deployment.Spec.ClusterName == cluster.GetName()
	}, client.InNamespace(cluster.GetNamespace()), indexes.ForCluster(cluster.GetName()))
}

// watchedClusterFields leaves out the status of a Cluster, which changes with each Machine.
func watchedClusterFields(cluster client.Object) string {
	return fmt.Sprint(cluster.GetGeneration(), cluster.GetDeletionTimestamp() != nil, cluster.GetAnnotations()[clusterv1.EtcdRestoreAnnotation])
}

// waitingDeployments returns the MachineDeployments that compare their version with that of a control-plane Machine, between windows.
func waitingDeployments(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine := object.(*clusterv1.Machine)
	if machines.ControlPlaneVersion(machine) == "" {
		return nil
	}
	if policies, err := gates.Policies(ctx, reader, machine.Namespace); err == nil && len(policies) == 0 {
		return nil
	}
	return deploymentsOfCluster(ctx, reader, &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}})
}

func watchedControlPlaneFields(object client.Object) string {
	machine := object.(*clusterv1.Machine)
	return machine.Spec.ClusterName + machines.ControlPlaneVersion(machine)
}
