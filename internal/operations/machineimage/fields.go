// SPDX-License-Identifier: Apache-2.0

package machineimage

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// TemplatePath is the field of a DockerMachineTemplate with the node image.
var TemplatePath = []string{"spec", "template", "spec", "customImage"}

// Path returns the field with the node image of a machine or a machine template; nil for machines without
// containers and for unsupported kinds.
func Path(object *unstructured.Unstructured) []string {
	spec := []string{"spec"}
	switch object.GroupVersionKind().GroupKind() {
	case clustertree.DockerMachineTemplateKind.GroupKind():
		return TemplatePath
	case clustertree.DockerMachineKind.GroupKind():
		return []string{"spec", "customImage"}
	case clustertree.DevMachineTemplateKind.GroupKind():
		spec = []string{"spec", "template", "spec"}
	case clustertree.DevMachineKind.GroupKind():
	default:
		return nil
	}
	if _, inMemory, _ := unstructured.NestedFieldNoCopy(object.Object, append(spec, "backend", "inMemory")...); inMemory {
		return nil
	}
	return append(spec, "backend", "docker", "customImage")
}

// UsesContainers reports whether the infrastructure object is a container.
func UsesContainers(object clustertree.Object) bool {
	switch object.Kind {
	case clustertree.DockerClusterKind.Kind, clustertree.DockerMachineKind.Kind:
		return true
	case clustertree.DevClusterKind.Kind, clustertree.DevMachineKind.Kind:
		_, inMemory, _ := unstructured.NestedFieldNoCopy(object.Content(), "spec", "backend", "inMemory")
		return !inMemory
	}
	return false
}
