// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"context"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	coreVersion         = "cluster.x-k8s.io/v1beta2"
	infrastructureGroup = "infrastructure.cluster.x-k8s.io"
	controlPlaneGroup   = "controlplane.cluster.x-k8s.io"
	bootstrapGroup      = "bootstrap.cluster.x-k8s.io"
)

// providerVersions are the API versions of three providers, whose names begin their kinds. Each version follows the contract
// of the same name, and classes name the first.
var providerVersions = map[string][]string{"Old": {"v1beta1"}, "New": {"v1beta2"}, "Both": {"v1beta1", "v1beta2"}}

var providerKinds = map[string][]string{
	infrastructureGroup: {"Cluster", "ClusterTemplate", "MachineTemplate", "MachinePool", "MachinePoolTemplate"},
	controlPlaneGroup:   {"ControlPlane", "ControlPlaneTemplate"},
	bootstrapGroup:      {"Config", "ConfigTemplate"},
}

// providerSpec accepts any field, and validates or defaults some, as real providers do.
const providerSpec = `
type: object
x-kubernetes-preserve-unknown-fields: true
properties:
  count: {type: integer}
  text: {type: string}
  tier: {type: string, default: standard}
  files: {type: array, minItems: 1, items: {type: string}}
  disk: {type: object, minProperties: 1, properties: {size: {type: integer}}}
  ports:
    type: array
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [name]
    items: {type: object, required: [name], properties: {name: {type: string}, port: {type: integer}}}
`

func providerCRDs() []client.Object {
	var crds []client.Object
	for provider, versions := range providerVersions {
		for group, kinds := range providerKinds {
			for _, kind := range kinds {
				crds = append(crds, providerCRD(group, provider+kind, versions))
			}
		}
	}
	return crds
}

func providerCRD(group, kind string, versions []string) client.Object {
	open := object{"type": "object", "x-kubernetes-preserve-unknown-fields": true}
	spec := parse(providerSpec)
	if strings.HasSuffix(kind, "Template") {
		template := object{"type": "object", "properties": object{"metadata": open, "spec": spec}}
		spec = object{"type": "object", "properties": object{"template": template}}
	}
	labels, served := object{}, []any{}
	for i, version := range versions {
		labels["cluster.x-k8s.io/"+version] = version
		served = append(served, object{
			"name": version, "served": true, "storage": i == 0, "subresources": object{"status": object{}},
			"schema": object{"openAPIV3Schema": object{"type": "object", "properties": object{"spec": spec, "status": open}}},
		})
	}
	plural := strings.ToLower(kind) + "s"
	return &unstructured.Unstructured{Object: object{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": object{"name": plural + "." + group, "labels": labels},
		"spec": object{"group": group, "scope": "Namespaced", "names": object{"kind": kind, "plural": plural}, "versions": served},
	}}
}

// apiVersionOf returns the API version in which classes name a provider's kind.
func apiVersionOf(group, kind string) string {
	for provider, versions := range providerVersions {
		if strings.HasPrefix(kind, provider) {
			return group + "/" + versions[0]
		}
	}
	return group + "/v1"
}

// runControlPlane acts as the provider of a control plane, whose machines follow its spec at once. It reports whether the
// status changed.
func runControlPlane(ctx context.Context, c client.Client, controlPlane object) (bool, error) {
	version, replicas := get(controlPlane, "/spec/version"), get(controlPlane, "/spec/replicas")
	if version == nil || version == get(controlPlane, "/status/version") && replicas == get(controlPlane, "/status/replicas") {
		return false, nil
	}
	status := object{"version": version, "replicas": replicas, "readyReplicas": replicas}
	if controlPlane["apiVersion"] == controlPlaneGroup+"/v1beta1" {
		status["initialized"], status["ready"], status["updatedReplicas"] = true, true, replicas
	} else {
		status["initialization"], status["upToDateReplicas"], status["availableReplicas"] = object{"controlPlaneInitialized": true}, replicas, replicas
	}
	patch := client.RawPatch(types.MergePatchType, []byte(toJSON(object{"status": status})))
	return true, c.Status().Patch(ctx, &unstructured.Unstructured{Object: clone(controlPlane)}, patch)
}
