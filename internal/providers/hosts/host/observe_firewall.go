// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

func observeCluster(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	if s.Machine == nil {
		return nil
	}
	cluster, key := &clusterv1.Cluster{}, engine.Key{Namespace: s.Host.Namespace, Name: s.Host.Spec.Claim.Cluster}
	if err := reader.Get(ctx, key, cluster); err != nil {
		return client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	needsNodes := len(s.Host.Status.AdmittedNodes) > 0 || hosts.NeedsRules(cluster)
	clusterRuns := cluster.DeletionTimestamp == nil && ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
	if !needsNodes || reader.Workloads() == nil || !clusterRuns {
		return nil
	}
	list := &corev1.NodeList{}
	if nodes, err := reader.Workloads().Reader(ctx, key); err == nil && nodes.List(ctx, list) == nil {
		for _, node := range list.Items {
			if at := slices.IndexFunc(node.Status.Addresses, func(a corev1.NodeAddress) bool { return a.Type == corev1.NodeInternalIP }); at >= 0 {
				s.Nodes = append(s.Nodes, node.Status.Addresses[at].Address)
			}
		}
	}
	slices.Sort(s.Nodes)
	return nil
}

// firewallInputs wake the Hosts whose rules may be outdated.
func firewallInputs() []engine.Input {
	ofCluster := func(ctx context.Context, reader engine.Reader, cluster engine.Key, all bool) []engine.Key {
		return engine.KeysWhere(ctx, reader, &hostsv1.HostList{}, func(host *hostsv1.Host) bool {
			return host.Spec.Claim != nil && host.Spec.Claim.Cluster == cluster.Name && (all || len(host.Status.AdmittedNodes) > 0)
		}, client.InNamespace(cluster.Namespace))
	}
	return []engine.Input{
		engine.Watches(&clusterv1.Cluster{}, func(ctx context.Context, reader engine.Reader, cluster client.Object) []engine.Key {
			return ofCluster(ctx, reader, client.ObjectKeyFromObject(cluster), true)
		}).WhenChanged(func(object client.Object) string {
			cluster := object.(*clusterv1.Cluster)
			paused, _ := lifecycle.Paused(cluster, cluster)
			return fmt.Sprint(cluster.Generation, paused, hosts.ClosesPorts(cluster), addons.Encrypts(cluster), addons.ServesNodeAddresses(cluster))
		}),
		engine.WatchesWorkloadNodes(func(ctx context.Context, reader engine.Reader, event engine.WorkloadEvent) []engine.Key {
			return ofCluster(ctx, reader, event.Cluster, false)
		}),
		engine.Watches(&hostsv1.Host{}, func(ctx context.Context, reader engine.Reader, host client.Object) []engine.Key {
			claim := ptr.Deref(host.(*hostsv1.Host).Spec.Claim, hostsv1.HostClaim{})
			return ofCluster(ctx, reader, engine.Key{Namespace: host.GetNamespace(), Name: claim.Cluster}, false)
		}).WhenChanged(func(host client.Object) string {
			return fmt.Sprint(host.GetGeneration(), host.(*hostsv1.Host).Status.System.NodeAddress)
		}),
	}
}
