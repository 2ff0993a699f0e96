// SPDX-License-Identifier: Apache-2.0

// Package clusterprograms gets the bundles and node images for which the machines of a Cluster wait, and reports on them in a condition.
package clusterprograms

import (
	"cmp"
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// Builds knows the cache and the container engine.
type Builds interface {
	// Missing returns the builds that machines with these needs wait for.
	Missing(context.Context, []nodeimages.Need) []nodeimages.Build
}

const roleTemplate, rolePool = "InfraMachineTemplate", "InfraMachinePool"

// Controller returns the controller. withHosts is false in an installation without their kinds. Without builds, it only removes its earlier reports.
func Controller(builds Builds, withHosts bool) engine.Controller[Snapshot, Status] {
	ofGroup := func(group client.Object) string { return fmt.Sprint(groupDemands(group, nil), group.GetLabels()) }
	inputs := []engine.Input{
		engine.For(&clusterv1.Cluster{}).WhenChanged(func(cluster client.Object) string {
			paused, _ := lifecycle.Paused(cluster.(*clusterv1.Cluster), cluster)
			return fmt.Sprint(cluster.GetGeneration(), paused)
		}),
		engine.Watches(&controlplanev1.KubeadmControlPlane{}, clusterOf).WhenChanged(ofGroup),
		engine.Watches(&clusterv1.MachineDeployment{}, clusterOf).WhenChanged(ofGroup),
		engine.Watches(&clusterv1.MachinePool{}, clusterOf).WhenChanged(ofGroup),
		engine.WatchesContract(roleTemplate, clusterOf), engine.WatchesContract(rolePool, clusterOf),
		engine.Watches(&maintenancev1.MaintenancePolicy{}, func(_ context.Context, _ engine.Reader, policy client.Object) (keys []engine.Key) {
			for _, patch := range policy.(*maintenancev1.MaintenancePolicy).Status.Patches {
				keys = append(keys, engine.Key{Namespace: policy.GetNamespace(), Name: patch.Cluster})
			}
			return keys
		}).Optional(),
	}
	if withHosts {
		inputs = append(inputs, engine.Watches(&hostsv1.Host{}, clusterOf))
	}
	return engine.Controller[Snapshot, Status]{
		Name: "clusterprograms", Kind: kind, Inputs: inputs,
		Outputs: []engine.Output{engine.Writes(kind, "patch status"), engine.Operates(nodeimages.System)},
		Observe: observer{builds, withHosts}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: Plan,
	}
}

func clusterName(part client.Object) string {
	if host, isHost := part.(*hostsv1.Host); isHost && host.Spec.Claim != nil {
		return host.Spec.Claim.Cluster
	}
	return cmp.Or(machines.SpecClusterName(part), part.GetLabels()[clusterv1.ClusterNameLabel])
}

func clusterOf(_ context.Context, _ engine.Reader, part client.Object) []engine.Key {
	if name := clusterName(part); name != "" {
		return []engine.Key{{Namespace: part.GetNamespace(), Name: name}}
	}
	return engine.OwnerKeys(part, kind.GroupKind())
}
