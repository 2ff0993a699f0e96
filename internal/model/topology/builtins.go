// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/delivery"
	"github.com/slipway-project/slipway/internal/model/hooks"
	"github.com/slipway-project/slipway/internal/model/hostcare"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/kubeletserving"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/model/registries"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/model/windows"
	"github.com/slipway-project/slipway/internal/model/workerless"
)

// withBuiltins returns the variables with values that describe the cluster and the part of it that a template is for.
func withBuiltins(values map[string]any, cluster map[string]any, part string, partValues map[string]any) map[string]any {
	builtin := map[string]any{"cluster": cluster}
	if part != "" {
		builtin[part] = partValues
	}
	all := maps.Clone(values)
	all[builtinName] = builtin
	return all
}

// clusterBuiltins describes a Cluster with the labels that it will get.
func clusterBuiltins(cluster *clusterv1.Cluster, labels map[string]string) map[string]any {
	topology := cluster.Spec.Topology
	namespace := classNamespace(cluster)
	// These change with each revision, rotation, snapshot, move or apply, so a patch that copies all annotations would replace machines each time.
	annotations := maps.Clone(cluster.Annotations)
	for _, name := range append([]string{
		RevisionAnnotation, DoneRevisionAnnotation, VariablesAnnotation, clusterv1.AuthorityRotationAnnotation, clusterv1.RotateAuthoritiesAnnotation,
		clusterv1.V1Beta1FieldsAnnotation, clusterv1.DeletionProtectionAnnotation, corev1.LastAppliedConfigAnnotation,
		runtimev1.PendingHooksAnnotation, runtimev1.AllowedUpgradeAnnotation, runtimev1.AllowedStepAnnotation, hooks.QueueUpgradesAnnotation,
		clusterv1.EtcdRestoreRequestAnnotation, etcdv1.SnapshotsAnnotation, workerless.Annotation, maintenancev1.OpenUntilAnnotation,
		hostcare.RequestAnnotation, windows.PatchedAnnotation,
		// These settings reach running machines, and the controllers write two of them.
		addons.SelectionAnnotation, addons.PoliciesAnnotation, addons.AddressesAnnotation, addons.SubnetAnnotation, addons.OwnNetworkAnnotation,
		addons.ReportAnnotation, addons.ProvidedAddressesAnnotation, hosts.SubnetsAnnotation, kubeletserving.ApprovalAnnotation,
		delivery.ImagesAnnotation, registries.Annotation, registries.ChangedAnnotation,
	}, moveAnnotations...) {
		delete(annotations, name)
	}
	values := map[string]any{
		"name": cluster.Name, "namespace": cluster.Namespace, "uid": string(lifecycle.FirstUID(cluster)),
		"metadata": metadataBuiltins(mergeMetadata(clusterv1.ObjectMeta{Labels: cluster.Labels, Annotations: annotations}, clusterv1.ObjectMeta{Labels: labels})),
		"topology": map[string]any{
			"version": versions.Full(topology.Version), "class": topology.ClassRef.Name, "classNamespace": namespace,
			"classRef": map[string]any{"name": topology.ClassRef.Name, "namespace": namespace},
		},
	}
	network := map[string]any{}
	if domain := cluster.Spec.ClusterNetwork.ServiceDomain; domain != "" {
		network["serviceDomain"] = domain
	}
	if services := cluster.Spec.ClusterNetwork.Services.CIDRBlocks; len(services) > 0 {
		network["services"] = anyList(services)
	}
	if pods := cluster.Spec.ClusterNetwork.Pods.CIDRBlocks; len(pods) > 0 {
		network["pods"] = anyList(pods)
	}
	values["network"] = network
	return values
}

func metadataBuiltins(metadata clusterv1.ObjectMeta) map[string]any {
	return map[string]any{"labels": anyMap(metadata.Labels), "annotations": anyMap(metadata.Annotations)}
}

// namedReference is the form in which builtins contain references.
func namedReference(name string) map[string]any { return map[string]any{"name": name} }

func anyList(texts []string) []any {
	list := make([]any, len(texts))
	for i, text := range texts {
		list[i] = text
	}
	return list
}

func anyMap(texts map[string]string) map[string]any {
	values := make(map[string]any, len(texts))
	for name, text := range texts {
		values[name] = text
	}
	return values
}

// builtinPaths are the values in builtin. Paths that end in a dot have users' keys or list items below them.
var builtinPaths = func() []string {
	paths := strings.Fields(`cluster.name cluster.namespace cluster.uid cluster.topology.version cluster.topology.class cluster.topology.classNamespace
		cluster.topology.classRef.name cluster.topology.classRef.namespace cluster.network.serviceDomain cluster.network.services. cluster.network.pods.
		controlPlane.name controlPlane.version controlPlane.replicas controlPlane.machineTemplate.infrastructureRef.name`)
	for _, part := range []string{"machineDeployment", "machinePool"} {
		for _, field := range strings.Fields("name class topologyName version replicas bootstrap.configRef.name infrastructureRef.name") {
			paths = append(paths, part+"."+field)
		}
	}
	for _, part := range []string{"cluster", "controlPlane", "machineDeployment", "machinePool"} {
		paths = append(paths, part+".metadata.labels.", part+".metadata.annotations.")
	}
	return paths
}()

// isBuiltin reports whether some Clusters have a value at a path such as builtin.cluster.name.
func isBuiltin(path string) bool {
	path = strings.ReplaceAll(path, "[", ".") + "."
	return slices.ContainsFunc(builtinPaths, func(known string) bool {
		known = builtinName + "." + known
		return strings.HasPrefix(known+".", path) || strings.HasSuffix(known, ".") && strings.HasPrefix(path, known)
	})
}
