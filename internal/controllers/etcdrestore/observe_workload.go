// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// Workload is the content of a restored cluster.
type Workload struct {
	// Old is true if the answer is from the cluster before the restore.
	Old bool
	// Alive are the Nodes whose kubelets have reached the restored cluster.
	Alive []string
	// Nodes are from the API server.
	Nodes []corev1.Node
	// ReadyInCache are the Nodes that health checks see as Ready.
	ReadyInCache []string
	// StalePods are on Nodes whose machines are gone.
	StalePods []plan.Ref
	// Claims have local volumes, and are listed by host. They are read at the end of a restore that has given up disks.
	Claims map[string][]string
}

// liveReader returns the client for writes, because only that one reads Nodes past the cache, which may be from before the restore.
func liveReader(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (client.Reader, error) {
	if reader.Workloads() == nil {
		return nil, engine.ErrNotConnected
	}
	return reader.Workloads().Writer(ctx, client.ObjectKeyFromObject(cluster))
}

// readThroughQuorum succeeds only if etcd has a quorum now. The last probe of the connection may be seconds old.
func readThroughQuorum(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) error {
	live, err := liveReader(ctx, reader, cluster)
	if err != nil {
		return err
	}
	return client.IgnoreNotFound(live.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: "kubeadm-config"}, &corev1.ConfigMap{}))
}

// storesItself recognizes a cluster that manages itself, however its controllers were installed.
func storesItself(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) bool {
	stored := &unstructured.Unstructured{}
	stored.SetGroupVersionKind(kind)
	live, err := liveReader(ctx, reader, cluster)
	return err == nil && live.Get(ctx, client.ObjectKeyFromObject(cluster), stored) == nil && stored.GetUID() == cluster.UID
}

func observeWorkload(ctx context.Context, reader engine.Reader, s state) (Workload, error) {
	live, err := liveReader(ctx, reader, s.Cluster)
	if err != nil {
		return Workload{}, err
	}
	cache, err := reader.Workloads().Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		return Workload{}, err
	}
	nodes, cached := &corev1.NodeList{}, &corev1.NodeList{}
	if err := cmp.Or(live.List(ctx, nodes), cache.List(ctx, cached)); err != nil {
		return Workload{}, fmt.Errorf("list Nodes: %w", err)
	}
	workload := Workload{Nodes: nodes.Items, Old: !s.running.HasWritten(nodes.ResourceVersion)}
	for i := range cached.Items {
		if conditions.NodeReady(&cached.Items[i]) {
			workload.ReadyInCache = append(workload.ReadyInCache, cached.Items[i].Name)
		}
	}
	leases := &coordinationv1.LeaseList{}
	if err := live.List(ctx, leases, client.InNamespace(corev1.NamespaceNodeLease)); err != nil {
		return workload, fmt.Errorf("list the Leases of Nodes: %w", err)
	}
	for _, lease := range leases.Items {
		if s.running.HasWritten(lease.ResourceVersion) {
			workload.Alive = append(workload.Alive, lease.Name)
		}
	}
	if s.running.Volumes != nil && s.running.Step == restore.Registering {
		if workload.Claims, err = observeClaims(ctx, live); err != nil {
			return workload, err
		}
	}
	workload.StalePods, err = observeStalePods(ctx, live, s, workload)
	return workload, err
}

func observeClaims(ctx context.Context, live client.Reader) (map[string][]string, error) {
	list, claims := &corev1.PersistentVolumeList{}, map[string][]string{}
	if err := live.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list PersistentVolumes: %w", err)
	}
	for i := range list.Items {
		// A snapshot from the middle of a task may have only the copy.
		if volume, hasData := volumes.From(&list.Items[i]); hasData && !volume.Foreign && (volume.InUse() || volume.Copy) {
			host := volumes.HostOf(&list.Items[i])
			claims[host] = append(claims[host], volume.Claim)
		}
	}
	return claims, nil
}

// observeStalePods also covers Nodes that the Machine controller has deleted already. kubeadm finds the members of etcd by their Pods.
func observeStalePods(ctx context.Context, live client.Reader, s state, workload Workload) ([]plan.Ref, error) {
	var names []string
	for _, node := range staleNodes(s, workload) {
		names = append(names, node.Name)
	}
	static := &corev1.PodList{}
	if err := live.List(ctx, static, client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels{"tier": "control-plane"}); err != nil {
		return nil, fmt.Errorf("list Pods of the control plane: %w", err)
	}
	for _, pod := range static.Items {
		if name := pod.Spec.NodeName; name != "" && !slices.ContainsFunc(workload.Nodes, func(node corev1.Node) bool { return node.Name == name }) {
			names = append(names, name)
		}
	}
	var stale []plan.Ref
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		pods := &corev1.PodList{}
		if err := live.List(ctx, pods, client.MatchingFields{"spec.nodeName": name}); err != nil {
			return nil, fmt.Errorf("list Pods of Node %s: %w", name, err)
		}
		for i := range pods.Items {
			// After an immediate deletion only finalizers keep a Pod.
			if grace := pods.Items[i].DeletionGracePeriodSeconds; grace == nil || *grace > 0 {
				stale = append(stale, s.inWorkload(podKind, &pods.Items[i]))
			}
		}
	}
	return stale, nil
}
