// SPDX-License-Identifier: Apache-2.0

package protector

import (
	"context"
	"fmt"
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

func newDefinition() *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: apiextensionsv1.SchemeGroupVersion.String(), Kind: "CustomResourceDefinition"}}
}

// watchedKinds are the kinds that readFleet reads.
func (p *Protector) watchedKinds() []client.Object {
	kinds := []client.Object{&clusterv1.Cluster{}, &controlplanev1.KubeadmControlPlane{}, &clusterv1.Machine{}, &clusterv1.MachinePool{}, newDefinition()}
	if p.WithHosts {
		kinds = append(kinds, &hostsv1.Host{})
	}
	if p.WithSnapshots {
		kinds = append(kinds, &etcdv1.EtcdSnapshotPolicy{})
	}
	if p.WithVolumes {
		kinds = append(kinds, &storagev1.VolumePolicy{})
	}
	return kinds
}

// readFleet returns objects of the cache, which must not be changed.
func (p *Protector) readFleet(ctx context.Context) (fleet protection.Fleet, err error) {
	list := func(into client.ObjectList, wanted bool) {
		if wanted && err == nil {
			err = p.Cache.List(ctx, into, client.UnsafeDisableDeepCopy)
		}
	}
	clusters, hosts, ofSnapshots, ofVolumes := &clusterv1.ClusterList{}, &hostsv1.HostList{}, &etcdv1.EtcdSnapshotPolicyList{}, &storagev1.VolumePolicyList{}
	list(clusters, true)
	list(hosts, p.WithHosts)
	isOnHosts := func(cluster clusterv1.Cluster) bool {
		return cluster.Spec.InfrastructureRef.Kind == hostsv1.HostClusterKind
	}
	if !p.WithHosts && slices.ContainsFunc(clusters.Items, isOnHosts) {
		p.readForeignHosts(ctx, hosts)
	}
	list(ofSnapshots, p.WithSnapshots)
	list(ofVolumes, p.WithVolumes)
	used := kindsInUse{}
	for i := range clusters.Items {
		if cluster := &clusters.Items[i]; protection.Protected(cluster) {
			used[client.ObjectKeyFromObject(cluster)] = sets.New[schema.GroupKind]()
			used.add(cluster.Namespace, cluster.Name, cluster.Spec.InfrastructureRef, cluster.Spec.ControlPlaneRef)
		}
	}
	controlPlanes, machines, pools := &controlplanev1.KubeadmControlPlaneList{}, &clusterv1.MachineList{}, &clusterv1.MachinePoolList{}
	list(controlPlanes, len(used) > 0)
	list(machines, len(used) > 0)
	list(pools, len(used) > 0)
	if err != nil {
		return fleet, fmt.Errorf("read the objects of the clusters: %w", err)
	}
	for i := range machines.Items {
		spec := &machines.Items[i].Spec
		used.add(machines.Items[i].Namespace, spec.ClusterName, spec.InfrastructureRef, spec.Bootstrap.ConfigRef)
	}
	for i := range pools.Items {
		spec := &pools.Items[i].Spec
		used.add(pools.Items[i].Namespace, spec.ClusterName, spec.Template.Spec.InfrastructureRef, spec.Template.Spec.Bootstrap.ConfigRef)
	}
	fleet = protection.Fleet{
		Clusters: clusters.Items, ControlPlanes: controlPlanes.Items, Hosts: hosts.Items, SnapshotPolicies: ofSnapshots.Items, VolumePolicies: ofVolumes.Items,
	}
	fleet.Definitions, err = p.readDefinitions(ctx, used)
	return fleet, err
}

// readForeignHosts is for Hosts that another process manages. Their kind or the right to it may be missing, which must not end the
// protection of all else.
func (p *Protector) readForeignHosts(ctx context.Context, hosts *hostsv1.HostList) {
	ctx, cancel := context.WithTimeout(ctx, retryInterval)
	defer cancel()
	if err := p.Cache.List(ctx, hosts, client.UnsafeDisableDeepCopy); err != nil && !meta.IsNoMatchError(err) {
		p.Log.Error(err, "the SSH keys of Hosts are not protected from deletion")
	}
}

// kindsInUse has the kinds of providers for each protected Cluster.
type kindsInUse map[types.NamespacedName]sets.Set[schema.GroupKind]

func (k kindsInUse) add(namespace, cluster string, references ...clusterv1.ContractVersionedObjectReference) {
	for _, reference := range references {
		if kinds := k[types.NamespacedName{Namespace: namespace, Name: cluster}]; kinds != nil && reference.IsDefined() {
			kinds.Insert(contract.RefFrom(reference).GroupKind())
		}
	}
}

func (p *Protector) readDefinitions(ctx context.Context, used kindsInUse) (map[types.NamespacedName][]protection.Definition, error) {
	all, known := map[types.NamespacedName][]protection.Definition{}, map[schema.GroupKind]protection.Definition{}
	for cluster, kinds := range used {
		for kind := range kinds {
			if _, isKnown := known[kind]; !isKnown {
				crd := newDefinition()
				if err := p.Cache.Get(ctx, client.ObjectKey{Name: contract.CRDName(kind)}, crd); client.IgnoreNotFound(err) != nil {
					return nil, fmt.Errorf("read the CRD of %s: %w", kind, err)
				}
				provider, _ := contract.ProviderOf(crd)
				known[kind] = protection.Definition{Name: crd.Name, Provider: provider} // empty for a missing one
			}
			all[cluster] = append(all[cluster], known[kind])
		}
	}
	return all, nil
}
