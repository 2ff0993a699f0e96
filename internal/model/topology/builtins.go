// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"maps"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/versions"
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
func clusterBuiltins(cluster *clusterv1.Cluster, labels, annotations map[string]string) map[string]any {
	topology := cluster.Spec.Topology
	namespace := classNamespace(cluster)
	values := map[string]any{
		"name": cluster.Name, "namespace": cluster.Namespace, "uid": string(lifecycle.FirstUID(cluster)),
		"metadata": metadataBuiltins(mergeMetadata(clusterv1.ObjectMeta{Labels: cluster.Labels, Annotations: annotations}, clusterv1.ObjectMeta{Labels: labels})),
		"topology": map[string]any{
			"version": versions.Full(topology.Version), "class": topology.ClassRef.Name, "classNamespace": namespace,
			"classRef": map[string]any{"name": topology.ClassRef.Name, "namespace": namespace},
		},
	}
	network, inEffect := map[string]any{}, fixed.Network(cluster)
	if domain := inEffect.ServiceDomain; domain != "" {
		network["serviceDomain"] = domain
	}
	if services := inEffect.Services.CIDRBlocks; len(services) > 0 {
		network["services"] = anyList(services)
	}
	if pods := inEffect.Pods.CIDRBlocks; len(pods) > 0 {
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
