// SPDX-License-Identifier: Apache-2.0

package devmachine

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/providers/memory/operations"
)

// complete reserves a machine at its creation. The provider ID also shows a restore that a machine with bootstrap data has started, and
// a pool that it has the host. So a VM that takes time, and the host of a pool, get it later.
func complete(object *unstructured.Unstructured) {
	backend, inMemory, _ := unstructured.NestedMap(object.Object, "spec", "backend", "inMemory")
	if owner := metav1.GetControllerOf(object); !inMemory || backend["vm"] != nil || owner == nil || owner.Kind != "Machine" {
		return
	}
	object.SetFinalizers(append(object.GetFinalizers(), infrav1.DevMachineFinalizer))
	_ = unstructured.SetNestedField(object.Object, operations.NewMachine(object.GetName(), "", "").ProviderID, "spec", "providerID") // it has a spec
}
