// SPDX-License-Identifier: Apache-2.0

package machineimage

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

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
