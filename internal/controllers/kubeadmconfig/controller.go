// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// Controller returns the KubeadmConfig controller.
func Controller() engine.Controller[Snapshot, bootstrapv1.KubeadmConfigStatus] {
	return engine.Controller[Snapshot, bootstrapv1.KubeadmConfigStatus]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&bootstrapv1.KubeadmConfig{}),
			engine.Watches(&clusterv1.Machine{}, configsOfMachine),
			engine.Watches(&clusterv1.MachinePool{}, configsOfPool).WhenChanged(watchedPoolFields),
			engine.Watches(&clusterv1.Cluster{}, configsOfCluster).WhenChanged(watchedClusterFields),
			engine.WatchesContract("ControlPlane", configsOfControlPlane).WhenChanged(watchedControlPlaneFields),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.ReadsUncached(&corev1.ConfigMap{}),
			engine.WatchesWorkloadNodes(configsOfWorkload),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch status"),
			engine.Writes(secretKind, "create", "patch"),
			engine.Writes(configMapKind, "create", "delete"),
			engine.WritesWorkload(secretKind, "create", "patch", "delete"),
			engine.WritesWorkload(configMapKind, "patch"),
		},
		Observe: new(observer).observe,
		Object: func(s Snapshot) client.Object {
			if s.Config == nil {
				return nil
			}
			return s.Config
		},
		Plan:        Plan,
		Invariants:  invariants,
		Concurrency: 50,
	}
}

// configsOfMachine returns the KubeadmConfig of a Machine and, for a control-plane Machine, those
// KubeadmConfigs that may wait for its initialization or deletion.
func configsOfMachine(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
	machine, ok := object.(*clusterv1.Machine)
	if !ok {
		return nil
	}
	var keys []engine.Key
	if ref := machine.Spec.Bootstrap.ConfigRef; ref.APIGroup == kind.Group && ref.Kind == kind.Kind {
		keys = append(keys, engine.Key{Namespace: machine.Namespace, Name: ref.Name})
	}
	if !machines.IsControlPlane(machine) {
		return keys
	}
	return append(keys, listConfigKeys(ctx, reader, machine.Namespace, func(config *bootstrapv1.KubeadmConfig) bool {
		return config.Labels[clusterv1.ClusterNameLabel] == machine.Spec.ClusterName && !statusHasData(config) && canInitialize(config.Spec)
	}, indexes.ForCluster(machine.Spec.ClusterName))...)
}

// watchedClusterFields returns the fields of a Cluster that affect a KubeadmConfig. The rest of its
// status changes often.
func watchedClusterFields(object client.Object) string {
	cluster, ok := object.(*clusterv1.Cluster)
	if !ok {
		return ""
	}
	return fmt.Sprint(cluster.Generation, cluster.DeletionTimestamp != nil, infrastructureProvisioned(cluster), controlPlaneInitialized(cluster))
}

func configsOfCluster(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
	return listConfigKeys(ctx, reader, cluster.GetNamespace(), func(config *bootstrapv1.KubeadmConfig) bool {
		return config.Labels[clusterv1.ClusterNameLabel] == cluster.GetName()
	}, indexes.ForCluster(cluster.GetName()))
}

// watchedControlPlaneFields returns the fields of a control plane that affect a KubeadmConfig. Its status
// changes often.
func watchedControlPlaneFields(object client.Object) string {
	content, ok := object.(*unstructured.Unstructured)
	if !ok {
		return object.GetResourceVersion()
	}
	controlPlane := contract.Object{Unstructured: content, Contract: contract.V1Beta2}
	return fmt.Sprint(controlPlane.DesiredVersion(), controlPlane.RunningVersions(), clusterOfControlPlane(object))
}

func clusterOfControlPlane(controlPlane client.Object) string {
	if owners := engine.OwnerKeys(controlPlane, clusterv1.GroupVersion.WithKind("Cluster").GroupKind()); len(owners) > 0 {
		return owners[0].Name
	}
	return controlPlane.GetLabels()[clusterv1.ClusterNameLabel]
}

// configsOfControlPlane returns the KubeadmConfigs whose data may be rendered. They depend on the UID of the
// control plane, which may own the certificates, and file templates on its version.
func configsOfControlPlane(ctx context.Context, reader engine.Reader, controlPlane client.Object) []engine.Key {
	cluster := clusterOfControlPlane(controlPlane)
	if cluster == "" {
		return nil
	}
	return listConfigKeys(ctx, reader, controlPlane.GetNamespace(), func(config *bootstrapv1.KubeadmConfig) bool {
		owner := ownerOf(config)
		return !statusHasData(config) || owner != nil && owner.Kind == clusterv1.MachinePoolKind
	}, indexes.ForCluster(cluster))
}

// configsOfWorkload returns the KubeadmConfigs of a workload cluster whose connection changed, because
// tokens may have to be created or deleted.
func configsOfWorkload(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
	if event.Node != nil {
		return nil
	}
	return listConfigKeys(ctx, reader, event.Cluster.Namespace, func(config *bootstrapv1.KubeadmConfig) bool {
		return config.Labels[clusterv1.ClusterNameLabel] == event.Cluster.Name
	}, indexes.ForCluster(event.Cluster.Name))
}

func listConfigKeys(ctx context.Context, reader engine.Reader, namespace string, matches func(*bootstrapv1.KubeadmConfig) bool, options ...client.ListOption) []engine.Key {
	return engine.KeysWhere(ctx, reader, &bootstrapv1.KubeadmConfigList{}, matches, append(options, client.InNamespace(namespace))...)
}
