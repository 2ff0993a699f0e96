// SPDX-License-Identifier: Apache-2.0

// Package builtin has the ClusterClasses that the controllers create when a Cluster names one. A released version only gains additions.
package builtin

import (
	"bytes"
	_ "embed"
	"slices"
	"strconv"
	"strings"
	"text/template"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/yaml"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
)

// The names of the current classes, and of their first version.
const (
	Hosts      = "slipway-hosts-v2"
	Containers = "slipway-containers-v2"
	Memory     = "slipway-memory-v2"

	HostsV1      = "slipway-hosts-v1"
	ContainersV1 = "slipway-containers-v1"
	MemoryV1     = "slipway-memory-v1"
)

// The ranges of a Cluster that names none.
const PodCIDR, ServiceCIDR = "10.244.0.0/16", "10.96.0.0/16"

// Current lists the classes for new Clusters, and Names all.
var (
	Current = []string{Hosts, Containers, Memory}
	Names   = append(slices.Clip(Current), HostsV1, ContainersV1, MemoryV1)
)

//go:embed v1.tmpl
var first string

//go:embed v2.tmpl
var second string

// Latest returns the current version of a built-in class; empty for another name.
func Latest(name string) string {
	if at := slices.Index(Names, name); at >= 0 {
		return Current[at%len(Current)]
	}
	return ""
}

// IsCurrent reports whether a Cluster has a built-in class of the current version.
func IsCurrent(cluster *clusterv1.Cluster) bool {
	return slices.Contains(Current, cluster.Spec.Topology.ClassRef.Name)
}

// ClassOf returns the built-in class of a Cluster; empty if it has another or none.
func ClassOf(cluster *clusterv1.Cluster) string {
	if name := cluster.Spec.Topology.ClassRef.Name; slices.Contains(Names, name) {
		return name
	}
	return ""
}

// Objects returns the templates of a class, and then the class; nil for another name.
func Objects(namespace, name string) (objects []*unstructured.Unstructured) {
	latest, source := Latest(name), first
	prefix := map[string]string{Hosts: "Host", Containers: "Docker", Memory: "Dev"}[latest]
	if prefix == "" {
		return nil
	} else if name == latest {
		source = second
	}
	var text strings.Builder
	utilruntime.Must(template.Must(template.New("").Delims("<<", ">>").Parse(source)).Execute(&text, map[string]any{
		"name": name, "prefix": prefix, "hosts": latest == Hosts, "containers": latest == Containers, "memory": latest == Memory,
		"machineLabel": machineLabel.String(), "components": []string{"apiServer", "controllerManager", "scheduler"},
		"controlPlaneFolder": ControlPlaneFolder, "patchesFolder": PatchesFolder, "kubeletPatchFile": KubeletPatchFile,
		"markerFile": nodefiles.Marker, "sysctlFile": SysctlFile, "modulesFile": ModulesFile, "needsEncoding": needsEncoding.String(),
		"engineSocket": engineSocket.String(), "socketInNodes": SocketInNodes, "proxyAnnotationValue": ProxyAnnotationValue,
	}))
	for document := range strings.SplitSeq(text.String(), "\n---\n") {
		object := &unstructured.Unstructured{}
		utilruntime.Must(yaml.UnmarshalStrict([]byte(document), object)) // no input of a user reaches the text
		object.SetNamespace(namespace)
		object.SetName(name)
		objects = append(objects, object)
	}
	return objects
}

// AllowName adds the endpoint type Name to a class for hosts that an earlier version has created without it. It returns the index of the
// changed variable, or -1.
func AllowName(class *clusterv1.ClusterClass) int {
	name := clusterv1.JSON{Raw: []byte(strconv.Quote(string(hostsv1.EndpointName)))}
	for i := range class.Spec.Variables {
		values := &class.Spec.Variables[i].Schema.OpenAPIV3Schema.Enum
		listsEndpointTypes := class.Name == Hosts && class.Spec.Variables[i].Name == "endpointType" && len(*values) > 0
		if listsEndpointTypes && !slices.ContainsFunc(*values, func(value clusterv1.JSON) bool { return bytes.Equal(value.Raw, name.Raw) }) {
			*values = append(*values, name)
			return i
		}
	}
	return -1
}

// NetworkSet returns the set that gives Clusters with its label Slipway's Pod network.
func NetworkSet(namespace, configMap string) *addonsv1.ClusterResourceSet {
	return &addonsv1.ClusterResourceSet{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: configMap},
		Spec: addonsv1.ClusterResourceSetSpec{
			Strategy:        string(addonsv1.ClusterResourceSetStrategyApplyOnce),
			ClusterSelector: metav1.LabelSelector{MatchLabels: map[string]string{hosts.NetworkLabel: hosts.DefaultNetwork}},
			Resources:       []addonsv1.ResourceRef{{Kind: string(addonsv1.ConfigMapClusterResourceSetResourceKind), Name: configMap}},
		},
	}
}
