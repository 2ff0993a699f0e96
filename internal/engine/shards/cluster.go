// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"cmp"
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
)

// forObject returns the shard of an object's cluster. It uses the spec and the owners, and the label only
// when they name no cluster: users can edit labels, and the cluster would have two owners. Without a cluster
// it returns false, and no process reconciles the object.
func forObject(ctx context.Context, reader client.Reader, object client.Object) (int, bool) {
	name := machines.SpecClusterName(object)
	switch object := object.(type) {
	case *clusterv1.Cluster:
		name = object.Name
	case *helmv1.HelmReleaseProxy:
		name = object.Spec.ClusterRef.Name
	case *addonsv1.ClusterResourceSetBinding:
		name = cmp.Or(object.Spec.ClusterName, object.Name)
	case *addonsv1.ClusterResourceSet, *helmv1.HelmChartProxy, *clusterv1.ClusterClass, *infrav1.DockerMachineTemplate, *infrav1.DevMachineTemplate,
		*hostsv1.Host, *hostsv1.HostMachineTemplate, *runtimev1.ExtensionConfig, *maintenancev1.MaintenancePolicy, *configv1.ClusterSettings:
		// They affect many clusters, so each has its own shard.
		return ForCluster(object.GetNamespace(), "/"+object.GetName()), true
	default:
		if name == "" {
			name = clusterNameFromOwners(ctx, reader, object)
		}
	}
	return ForCluster(object.GetNamespace(), name), name != ""
}

func clusterNameFromOwners(ctx context.Context, reader client.Reader, object client.Object) string {
	for _, owner := range object.GetOwnerReferences() {
		key := client.ObjectKey{Namespace: object.GetNamespace(), Name: owner.Name}
		switch owner.Kind {
		case "Cluster":
			return owner.Name
		case "Machine":
			machine := &clusterv1.Machine{}
			if err := reader.Get(ctx, key, machine); err == nil && machine.UID == owner.UID {
				return machine.Spec.ClusterName
			}
		case clusterv1.MachinePoolKind:
			pool := &clusterv1.MachinePool{}
			if err := reader.Get(ctx, key, pool); err == nil && pool.UID == owner.UID {
				return pool.Spec.ClusterName
			}
		}
	}
	// The owner was deleted first, and a process must finish the deletion of this object.
	return object.GetLabels()[clusterv1.ClusterNameLabel]
}
