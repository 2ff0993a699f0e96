// SPDX-License-Identifier: Apache-2.0

package hostcluster

import (
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// seemsAbandoned is false for a Node that a Machine has ever annotated: the management cluster may be from a backup that lacks this Machine.
func seemsAbandoned(node *corev1.Node) bool {
	return hosts.HostOfNode(node) != "" && hosts.Silent(node) && node.Annotations[clusterv1.MachineAnnotation] == "" && node.DeletionTimestamp == nil
}

// observeAbandoned finds nothing without a connection, whose return is an event.
func observeAbandoned(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if reader.Workloads() == nil || !hasAPI(s.Cluster) {
		return nil
	}
	list := &corev1.NodeList{}
	nodes, err := reader.Workloads().Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err == nil {
		err = nodes.List(ctx, list)
	}
	if err != nil && !errors.Is(err, engine.ErrNotConnected) {
		return err
	}
	found := slices.DeleteFunc(list.Items, func(node corev1.Node) bool { return !seemsAbandoned(&node) })
	if len(found) == 0 {
		return nil
	}
	all := &hostsv1.HostMachineList{}
	if err := reader.APIReader().List(ctx, all, client.InNamespace(s.Cluster.Namespace)); err != nil {
		return err
	}
	s.Abandoned = slices.DeleteFunc(found, func(node corev1.Node) bool {
		return slices.ContainsFunc(all.Items, func(machine hostsv1.HostMachine) bool { return machine.Spec.ProviderID == node.Spec.ProviderID })
	})
	return nil
}

func hasAPI(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) && cluster.DeletionTimestamp == nil && !restore.InProgress(cluster)
}

func forNode(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
	if event.Node != nil && !seemsAbandoned(event.Node) {
		return nil
	}
	return ofCluster(ctx, reader, event.Cluster)
}

func forMachine(ctx context.Context, reader engine.Reader, machine client.Object) []engine.Key {
	return ofCluster(ctx, reader, engine.Key{Namespace: machine.GetNamespace(), Name: machine.GetLabels()[clusterv1.ClusterNameLabel]})
}

func ofCluster(ctx context.Context, reader engine.Reader, cluster engine.Key) []engine.Key {
	return engine.KeysWhere(ctx, reader, &hostsv1.HostClusterList{}, func(object *hostsv1.HostCluster) bool {
		return slices.Contains(engine.OwnerKeys(object, clusterv1.GroupVersion.WithKind("Cluster").GroupKind()), cluster)
	}, client.InNamespace(cluster.Namespace))
}
