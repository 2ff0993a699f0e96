// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// IndexName is the ConfigMap in kube-system that has the Index.
const IndexName = "slipway-controllers-protection"

// The prefixes of the entries of an Index.
const (
	clusterEntry    = "Cluster/"
	secretEntry     = "Secret/"
	definitionEntry = "CustomResourceDefinition/"
	// providerEntry stands for all CRDs with the label of a provider.
	providerEntry = "Provider/"
	// backupsEntry outlasts the policy that names the Secret, because the snapshots and backups do too.
	backupsEntry = "Backups/"

	coreProviderEntry = providerEntry + "cluster-api"
	// noHolder marks a Secret that only Clusters without protection need.
	noHolder = "-"
)

// Index gives the policies the facts that a deleted object does not show: which Clusters are protected, and which Secrets and CRDs they refer to.
// It maps a namespace to sorted lines, each with an entry and the name of a protected Cluster that needs it.
type Index map[string]string

// Definition is a CRD.
type Definition struct {
	Name string
	// Provider is the value of its label, if it has one.
	Provider string
}

// Fleet has the objects from which an Index follows.
type Fleet struct {
	Clusters         []clusterv1.Cluster
	ControlPlanes    []controlplanev1.KubeadmControlPlane
	Hosts            []hostsv1.Host
	SnapshotPolicies []etcdv1.EtcdSnapshotPolicy
	VolumePolicies   []storagev1.VolumePolicy
	// Definitions has the CRDs of the infrastructure, the control plane and the machines of each protected Cluster.
	Definitions map[types.NamespacedName][]Definition
}

// holders maps the entries of one namespace to their Clusters.
type holders map[string]string

// add prefers a protected Cluster, and of these the first name, so that the order of the objects decides nothing.
func (h holders) add(prefix, name, holder string) {
	if name == "" || len(validation.IsDNS1123Subdomain(strings.ToLower(strings.ReplaceAll(name, "_", "-")))) > 0 {
		return // no object has this name, and it could span lines
	}
	if had, found := h[prefix+name]; !found || had == noHolder || holder != noHolder && holder < had {
		h[prefix+name] = holder
	}
}

func (i Index) holdersIn(namespace string) holders {
	all := holders{}
	for line := range strings.Lines(i[namespace]) {
		entry, holder, _ := strings.Cut(strings.TrimSpace(line), " ")
		all[entry] = holder
	}
	return all
}

// ProtectsClusters reports whether any Cluster is protected.
func (i Index) ProtectsClusters() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(i)), func(text string) bool { return strings.Contains("\n"+text, "\n"+clusterEntry) })
}

// NewIndex returns the successor of an Index, which may be nil.
func NewIndex(fleet Fleet, earlier Index) Index {
	hostKeys, files := secretsOfHosts(fleet.Hosts), secretsOfFiles(fleet.ControlPlanes)
	byNamespace := map[string]holders{}
	for i := range fleet.Clusters {
		cluster := &fleet.Clusters[i]
		if byNamespace[cluster.Namespace] == nil {
			byNamespace[cluster.Namespace] = holders{}
		}
		all, key, holder := byNamespace[cluster.Namespace], types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Name}, noHolder
		if Protected(cluster) {
			holder = cluster.Name
			all[clusterEntry+cluster.Name] = holder
			all.addDefinitions(fleet.Definitions[key], holder)
			for _, name := range files[types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Spec.ControlPlaneRef.Name}] {
				all.add(secretEntry, name, holder)
			}
		}
		for _, name := range hostKeys[key] {
			all.add(secretEntry, name, holder)
		}
		all.addSecretsOfBackups(fleet, cluster, holder)
	}
	index := Index{}
	for namespace, all := range byNamespace {
		all.keepSecretsOfBackups(earlier.holdersIn(namespace))
		var text strings.Builder
		for _, entry := range slices.Sorted(maps.Keys(all)) {
			text.WriteString(entry + " " + all[entry] + "\n")
		}
		if len(all) > 0 {
			index[namespace] = text.String()
		}
	}
	return index
}

func (h holders) addDefinitions(definitions []Definition, holder string) {
	h.add(providerEntry, strings.TrimPrefix(coreProviderEntry, providerEntry), holder)
	for _, definition := range definitions {
		if definition.Provider != "" {
			h.add(providerEntry, definition.Provider, holder)
		} else {
			h.add(definitionEntry, definition.Name, holder)
		}
	}
}

func (h holders) addSecretsOfBackups(fleet Fleet, cluster *clusterv1.Cluster, holder string) {
	add := func(name string) {
		h.add(secretEntry, name, holder)
		if holder != noHolder {
			h.add(backupsEntry, name, holder)
		}
	}
	addStore := func(store etcdv1.Store) {
		if store.S3 != nil {
			add(store.S3.CredentialsSecret.Name)
		}
	}
	for _, policy := range snapshots.Selecting(fleet.SnapshotPolicies, cluster) {
		addStore(policy.Spec.Store)
		add(policy.Spec.KeySecret.Name)
	}
	if policy := volumetasks.PolicyOf(fleet.VolumePolicies, cluster); policy != nil && policy.Spec.Backups != nil {
		addStore(policy.Spec.Backups.Store)
	}
}

func (h holders) keepSecretsOfBackups(earlier holders) {
	for entry, holder := range earlier {
		if name, found := strings.CutPrefix(entry, backupsEntry); found && h[clusterEntry+holder] != "" {
			h.add(backupsEntry, name, holder)
			h.add(secretEntry, name, holder)
		}
	}
}

// NamedKeys returns a function for the sorted names of the Secrets that a Cluster needs, and that only the user can supply again.
// A name may be empty.
func NamedKeys(fleet Fleet) func(*clusterv1.Cluster) []string {
	hostKeys, files := secretsOfHosts(fleet.Hosts), secretsOfFiles(fleet.ControlPlanes)
	return func(cluster *clusterv1.Cluster) []string {
		names := slices.Concat(hostKeys[types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Name}],
			files[types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Spec.ControlPlaneRef.Name}])
		for _, policy := range snapshots.Selecting(fleet.SnapshotPolicies, cluster) {
			names = append(names, policy.Spec.KeySecret.Name)
		}
		slices.Sort(names)
		return slices.Compact(names)
	}
}

// secretsOfHosts returns the SSH keys by the Clusters whose nodes they reach.
func secretsOfHosts(hosts []hostsv1.Host) map[types.NamespacedName][]string {
	all := map[types.NamespacedName][]string{}
	for i := range hosts {
		spec := &hosts[i].Spec
		if spec.Claim == nil || spec.Claim.Phase == hostsv1.ClaimQuarantined {
			continue
		}
		cluster := types.NamespacedName{Namespace: hosts[i].Namespace, Name: spec.Claim.Cluster}
		all[cluster] = append(all[cluster], spec.KeySecret)
		if spec.Jump != nil {
			all[cluster] = append(all[cluster], spec.Jump.KeySecret)
		}
	}
	return all
}

// secretsOfFiles returns the Secrets with the files of each control plane, such as a user's own keys for the encryption of etcd's data.
func secretsOfFiles(controlPlanes []controlplanev1.KubeadmControlPlane) map[types.NamespacedName][]string {
	all := map[types.NamespacedName][]string{}
	for i := range controlPlanes {
		key := types.NamespacedName{Namespace: controlPlanes[i].Namespace, Name: controlPlanes[i].Name}
		for _, file := range controlPlanes[i].Spec.KubeadmConfigSpec.Files {
			all[key] = append(all[key], file.ContentFrom.Secret.Name)
		}
		if _, found := controlPlanes[i].Labels[filecopies.StoreLabel]; found { // it may have only files of workers
			all[key] = append(all[key], filecopies.StoreName(controlPlanes[i].Labels[clusterv1.ClusterNameLabel]))
		}
	}
	return all
}
