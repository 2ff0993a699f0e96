// SPDX-License-Identifier: Apache-2.0

package maintenancepolicy

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/gates"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const roleControlPlane, roleTemplate, rolePool = "ControlPlane", "InfraMachineTemplate", "InfraMachinePool"

var (
	clusterKind    = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	deploymentKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)
	poolKind       = clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind)
)

// Supplies finds the images and bundles of new machines. Its errors name the remedy.
type Supplies interface {
	// Image checks a node image; if the name is empty, that of the version.
	Image(ctx context.Context, name, version string) error
	// Bundles checks the programs for the Hosts of a Cluster.
	Bundles(ctx context.Context, cluster engine.Key, version string) error
}

// Controller returns the controller of MaintenancePolicies. supplies is nil in simulations.
func Controller(supplies Supplies) engine.Controller[Snapshot, maintenancev1.MaintenancePolicyStatus] {
	inputs := []engine.Input{
		engine.For(&maintenancev1.MaintenancePolicy{}),
		engine.Watches(&maintenancev1.MaintenancePolicy{}, patchingPolicies),
		engine.Watches(&clusterv1.Cluster{}, policiesOfCluster).WhenChanged(watchedClusterFields),
		engine.Watches(&clusterv1.MachineDeployment{}, patchingPolicies).WhenChanged(watchedWorkersFields),
		engine.Watches(&clusterv1.MachinePool{}, patchingPolicies).WhenChanged(watchedWorkersFields),
		// A class in another namespace is found by the recheck of obstacles.
		engine.Watches(&clusterv1.ClusterClass{}, patchingPolicies).WhenChanged(watchedSpec),
	}
	for _, role := range []string{
		roleControlPlane, roleTemplate, rolePool, "InfraClusterTemplate", "ControlPlaneTemplate", "InfraMachinePoolTemplate", "BootstrapConfigTemplate",
	} {
		inputs = append(inputs, engine.WatchesContract(role, patchingPolicies).WhenChanged(watchedSpec))
	}
	return engine.Controller[Snapshot, maintenancev1.MaintenancePolicyStatus]{
		Name: windows.Controller, Kind: windows.PolicyKind, Inputs: inputs,
		Outputs: []engine.Output{
			engine.Writes(windows.PolicyKind, "patch", "patch status"),
			engine.Writes(clusterKind, "patch"), engine.Writes(deploymentKind, "patch"), engine.Writes(poolKind, "patch"),
			engine.WritesContract(roleControlPlane, "patch"), engine.WritesContract(roleTemplate, "create"),
		},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
			return observe(ctx, reader, supplies, key)
		},
		Object: func(s Snapshot) client.Object {
			if s.Policy == nil {
				return nil
			}
			return s.Policy
		},
		Plan: Plan,
		// A GitOps tool must not wait for the next window, so only an invalid policy stays Reconciling.
		Remaining: func(Snapshot, maintenancev1.MaintenancePolicyStatus) string { return "" },
	}
}

func policiesOfCluster(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &maintenancev1.MaintenancePolicyList{}, func(policy *maintenancev1.MaintenancePolicy) bool {
		return windows.Selects(policy, cluster)
	}, client.InNamespace(cluster.GetNamespace()))
}

func patchingPolicies(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &maintenancev1.MaintenancePolicyList{}, hasPatches, client.InNamespace(object.GetNamespace()))
}

func watchedSpec(object client.Object) string {
	_, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]
	return fmt.Sprint(object.GetGeneration(), paused, object.GetDeletionTimestamp() != nil, object.GetAnnotations()[windows.PatchedAnnotation])
}

func watchedClusterFields(object client.Object) string {
	cluster := object.(*clusterv1.Cluster)
	return fmt.Sprint(watchedSpec(cluster), gates.Fields(cluster), lifecycle.Moving(cluster), isAvailable(cluster), isSettled(cluster),
		controlPlaneVersions(cluster))
}

func watchedWorkersFields(object client.Object) string {
	var workers topology.ExistingWorkers
	workers.Deployment, _ = object.(*clusterv1.MachineDeployment)
	workers.Pool, _ = object.(*clusterv1.MachinePool)
	return fmt.Sprint(watchedSpec(object), workers.IsUpgrading(), workers.IsComplete())
}
