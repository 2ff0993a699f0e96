// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// PoolProvisioned reports whether the provider has created an infrastructure machine pool. Some pools with the label of
// contract v1beta2 only have status.ready.
func (o *Object) PoolProvisioned() bool { return o.Provisioned() || o.bool("status", "ready") }

// ProviderIDList returns the IDs of the hosts of an infrastructure machine pool, sorted and without empty or repeated ones.
func (o *Object) ProviderIDList() []string {
	ids, _, _ := unstructured.NestedStringSlice(o.Object, "spec", "providerIDList")
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" })
}

// InfrastructureMachineKind returns the kind of the objects that represent the hosts of an infrastructure machine pool. It is
// empty if the provider has no such objects.
func (o *Object) InfrastructureMachineKind() string {
	return o.string("status", "infrastructureMachineKind")
}
