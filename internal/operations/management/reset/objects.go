// SPDX-License-Identifier: Apache-2.0

package reset

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Objects are the objects of a management cluster that refer to something outside of it.
type Objects struct {
	Clusters []Cluster
	// Protected are the Clusters whose deletion the API refuses. That does not stop a reset.
	Protected []string
	// protections has the annotation that protects each of them, which may be misspelled.
	protections map[types.NamespacedName]string
	// ClaimedHosts may still run a node, although their cluster is gone. Other claims count for their cluster.
	ClaimedHosts []types.NamespacedName
	// SnapshotStores stay. SnapshotKeys are the Secrets with private keys of the snapshots, which are lost.
	SnapshotStores, SnapshotKeys []string
}

// Cluster is a workload cluster.
type Cluster struct {
	types.NamespacedName
	// Kind is the kind of its infrastructure, or of a part that a reset cannot remove.
	Kind string
	// Moving is true during a move, in which neither side removes the cluster's containers.
	Moving bool
}

const dockerClusterKind = "DockerCluster"

// localKinds have nothing outside the container engine and the management cluster.
var localKinds = []string{"", dockerClusterKind, "DockerMachine", "DockerMachinePool", "DevCluster", "DevMachine", "DevMachinePool", "KubeadmControlPlane"}

func isExternal(kind string) bool { return !slices.Contains(localKinds, kind) }

// object has the fields of several kinds.
type object struct {
	Kind     string
	Metadata struct {
		types.NamespacedName
		Annotations map[string]string
	}
	Spec struct {
		ClusterName                        string
		InfrastructureRef, ControlPlaneRef reference
		Template                           struct {
			Spec struct{ InfrastructureRef reference }
		}
		Claim     *hostsv1.HostClaim
		Store     etcdv1.Store
		Backups   *storagev1.Backups
		KeySecret any // a reference in a policy, and a name in a Host
	}
}

type reference struct{ Kind string }

func readObjects(ctx context.Context, from standalone.Contents) (Objects, error) {
	core := clusterv1.GroupVersion.Group
	stored, err := from.StoredObjects(ctx, "clusters."+core, "machines."+core, "machinepools."+core,
		"hosts."+hostsv1.GroupVersion.Group, "etcdsnapshotpolicies."+etcdv1.GroupVersion.Group, "volumepolicies."+storagev1.GroupVersion.Group)
	if err != nil {
		return Objects{}, err
	}
	byKind := map[string][]object{}
	for _, encoded := range stored {
		var o object
		if err := json.Unmarshal(encoded, &o); err != nil {
			return Objects{}, fmt.Errorf("decode an object in etcd: %w", err)
		}
		byKind[o.Kind] = append(byKind[o.Kind], o)
	}
	found := Objects{protections: map[types.NamespacedName]string{}}
	found.Clusters, found.ClaimedHosts = findClusters(byKind)
	for _, o := range byKind[clusterv1.ClusterKind] {
		if key := protection.Key(&metav1.ObjectMeta{Annotations: o.Metadata.Annotations}); key != "" {
			found.Protected, found.protections[o.Metadata.NamespacedName] = append(found.Protected, o.Metadata.String()), key
		}
	}
	slices.Sort(found.Protected)
	policies := byKind[etcdv1.EtcdSnapshotPolicyKind]
	for _, o := range byKind[storagev1.VolumePolicyKind] {
		if o.Spec.Backups != nil {
			o.Spec.Store, o.Spec.KeySecret = o.Spec.Backups.Store, map[string]any{"name": volumetasks.KeyName("*")}
			policies = append(policies, o)
		}
	}
	found.SnapshotStores, found.SnapshotKeys = findSnapshots(policies)
	return found, nil
}

func findClusters(byKind map[string][]object) ([]Cluster, []types.NamespacedName) {
	clusters, hosts := map[types.NamespacedName]Cluster{}, map[types.NamespacedName]bool{}
	add := func(key types.NamespacedName, kind string, moving bool) {
		known := clusters[key]
		if isExternal(known.Kind) {
			kind = known.Kind
		}
		clusters[key] = Cluster{key, kind, moving || known.Moving}
	}
	for _, o := range byKind["Cluster"] {
		// A control plane that a cloud manages needs no infrastructure cluster.
		add(o.Metadata.NamespacedName, cmp.Or(o.Spec.InfrastructureRef.Kind, o.Spec.ControlPlaneRef.Kind), o.Metadata.Annotations[clusterv1.MoveAnnotation] != "")
	}
	for _, o := range slices.Concat(byKind["Machine"], byKind["MachinePool"]) {
		if kind := cmp.Or(o.Spec.InfrastructureRef.Kind, o.Spec.Template.Spec.InfrastructureRef.Kind); isExternal(kind) {
			add(types.NamespacedName{Namespace: o.Metadata.Namespace, Name: o.Spec.ClusterName}, kind, false)
		}
	}
	for _, o := range byKind["Host"] {
		if claim := o.Spec.Claim; claim != nil && !isExternal(clusters[types.NamespacedName{Namespace: o.Metadata.Namespace, Name: claim.Cluster}].Kind) {
			hosts[o.Metadata.NamespacedName] = true
		}
	}
	return slices.SortedFunc(maps.Values(clusters), byName), slices.SortedFunc(maps.Keys(hosts), byName)
}

func byName[T fmt.Stringer](a, b T) int { return cmp.Compare(a.String(), b.String()) }

func findSnapshots(policies []object) (stores, keys []string) {
	for _, o := range policies {
		store := o.Spec.Store.Folder
		if s3 := o.Spec.Store.S3; s3 != nil {
			store = s3.Endpoint + "/" + s3.Bucket + "/" + s3.Prefix
		}
		stores = append(stores, store)
		if secret, ok := o.Spec.KeySecret.(map[string]any); ok {
			keys = append(keys, fmt.Sprintf("%s/%v", o.Metadata.Namespace, secret["name"]))
		}
	}
	slices.Sort(stores)
	slices.Sort(keys)
	return slices.Compact(stores), slices.Compact(keys)
}
