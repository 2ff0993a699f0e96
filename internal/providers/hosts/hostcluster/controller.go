// SPDX-License-Identifier: Apache-2.0

// Package hostcluster reconciles HostClusters. It chooses or validates the endpoint, which the control planes or the user's load balancer serve,
// and deletes the Nodes that returning hosts have left.
package hostcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now         time.Time
	HostCluster *hostsv1.HostCluster
	// Cluster is the owner; nil if there is none yet.
	Cluster *clusterv1.Cluster
	// Hosts are the namespace's, and Earlier the HostClusters of all namespaces whose endpoints take precedence. Both are sorted,
	// and read only until the HostCluster is provisioned.
	Hosts   []hostsv1.Host
	Earlier []hostsv1.HostCluster
	// Abandoned are the Nodes whose machines are gone and whose kubelets are stopped.
	Abandoned  []corev1.Node
	ThroughSSH bool
	APIServers []hostsv1.APIServer
	Losses     Losses
}

// Controller returns the controller for HostClusters.
func Controller() engine.Controller[Snapshot, hostsv1.HostClusterStatus] {
	return engine.Controller[Snapshot, hostsv1.HostClusterStatus]{
		Name: "hostcluster", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&hostsv1.HostCluster{}),
			engine.Watches(&clusterv1.Cluster{}, func(_ context.Context, _ engine.Reader, object client.Object) []engine.Key {
				if ref := object.(*clusterv1.Cluster).Spec.InfrastructureRef; ref.Kind == kind.Kind && ref.APIGroup == kind.Group {
					return []engine.Key{{Namespace: object.GetNamespace(), Name: ref.Name}}
				}
				return nil
			}).WhenChanged(func(object client.Object) string {
				paused, _ := lifecycle.Paused(object.(*clusterv1.Cluster), object)
				return fmt.Sprint(object.GetGeneration(), paused, hasAPI(object.(*clusterv1.Cluster)))
			}),
			// An invalid endpoint is checked again after a pause.
			engine.Watches(&hostsv1.Host{}, func(ctx context.Context, reader engine.Reader, object client.Object) []engine.Key {
				return engine.KeysWhere(ctx, reader, &hostsv1.HostClusterList{}, func(cluster *hostsv1.HostCluster) bool {
					return cluster.Status.ThroughSSH != (jumpingCluster(object) != "")
				}, client.InNamespace(object.GetNamespace()))
			}).WhenChanged(jumpingCluster),
			engine.Watches(&hostsv1.Host{}, clustersOfAddress).WhenChanged(func(host client.Object) string {
				return fmt.Sprint(host.GetGeneration(), host.(*hostsv1.Host).Status.System.NodeAddress)
			}),
			engine.Watches(&hostsv1.HostMachine{}, forMachine).WhenChanged(func(object client.Object) string { return fmt.Sprint(object.GetGeneration()) }),
			engine.Watches(&hostsv1.Host{}, clusterOfHost).WhenChanged(holder),
			engine.ReadsUncached(&corev1.Secret{}),
			engine.ReadsUncached(&clusterv1.Machine{}),
			engine.WatchesWorkloadNodes(forNode),
		},
		Outputs: []engine.Output{engine.Writes(kind, "patch", "patch status"), engine.WritesWorkload(hosts.NodeKind, "delete")},
		Observe: observe,
		Object: func(s Snapshot) client.Object {
			if s.HostCluster == nil {
				return nil
			}
			return s.HostCluster
		},
		Plan: Plan,
	}
}

func observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s, object := Snapshot{Now: reader.Now()}, &hostsv1.HostCluster{}
	if err := reader.Get(ctx, key, object); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.HostCluster = object
	owners := engine.OwnerKeys(object, clusterv1.GroupVersion.WithKind("Cluster").GroupKind())
	if len(owners) == 0 {
		return s, nil
	}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, owners[0], cluster); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	if provisioned(object) {
		all := &hostsv1.HostList{}
		err := cmp.Or(observeAbandoned(ctx, reader, &s), reader.List(ctx, all, client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy))
		s.ThroughSSH = hosts.ThroughSSH(all.Items, cluster.Name)
		if err == nil && followsHosts(object) {
			holders := &hostsv1.HostMachineList{}
			err = reader.List(ctx, holders, client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy)
			s.APIServers = hosts.UnlessAtEndpoint(object.Spec, hosts.APIServers(cluster.Name, all.Items, holders.Items), all.Items)
		}
		if err == nil {
			s.Losses, err = observeLosses(ctx, reader, cluster, all.Items)
		}
		return s, err
	}
	all, others := &hostsv1.HostList{}, &hostsv1.HostClusterList{}
	if err := cmp.Or(reader.List(ctx, all, client.InNamespace(key.Namespace)), reader.List(ctx, others)); err != nil {
		return s, err
	}
	s.Hosts = slices.SortedFunc(slices.Values(all.Items), func(a, b hostsv1.Host) int { return strings.Compare(a.Name, b.Name) })
	s.Earlier = slices.DeleteFunc(others.Items, func(other hostsv1.HostCluster) bool { return !provisioned(&other) && byAge(other, *object) >= 0 })
	slices.SortFunc(s.Earlier, byAge)
	return s, nil
}

// clustersOfAddress returns the HostClusters that depend on the addresses of Hosts. It looks at the whole namespace, because a Host no longer names
// its cluster after its release.
func clustersOfAddress(ctx context.Context, reader engine.Reader, host client.Object) []engine.Key {
	return engine.KeysWhere(ctx, reader, &hostsv1.HostClusterList{}, func(cluster *hostsv1.HostCluster) bool {
		return followsHosts(cluster) || !provisioned(cluster)
	}, client.InNamespace(host.GetNamespace()))
}

// followsHosts reports whether the way to the API depends on the addresses of the control planes.
func followsHosts(cluster *hostsv1.HostCluster) bool {
	return cluster.Spec.EndpointType == hostsv1.EndpointName || cluster.Spec.EndpointType == hostsv1.EndpointHost
}

func jumpingCluster(host client.Object) string {
	if spec := host.(*hostsv1.Host).Spec; spec.Jump != nil && spec.Claim != nil && spec.Claim.Phase == hostsv1.ClaimActive {
		return spec.Claim.Cluster
	}
	return ""
}

func byAge(a, b hostsv1.HostCluster) int {
	return cmp.Or(lifecycle.CompareCreated(&a, &b), strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
}
