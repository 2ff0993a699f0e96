// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// PoolGVK returns the kind of the infrastructure pool.
func (k Kinds) PoolGVK() schema.GroupVersionKind {
	return infrav1.GroupVersion.WithKind(k.MachineGVK().Kind + "Pool")
}

// NewPool returns an empty infrastructure pool.
func (k Kinds) NewPool() client.Object {
	if k == Dev {
		return &infrav1.DevMachinePool{}
	}
	return &infrav1.DockerMachinePool{}
}

// PoolFinalizer blocks the deletion of the object until its machines are deleted.
func (k Kinds) PoolFinalizer() string {
	if k == Dev {
		return infrav1.DevMachinePoolFinalizer
	}
	return infrav1.MachinePoolFinalizer
}

// ToDevMachinePool converts a DockerMachinePool to a DevMachinePool with backend.docker.
func ToDevMachinePool(docker *infrav1.DockerMachinePool) *infrav1.DevMachinePool {
	return &infrav1.DevMachinePool{ObjectMeta: docker.ObjectMeta, Status: docker.Status, Spec: infrav1.DevMachinePoolSpec{
		ProviderID: docker.Spec.ProviderID, ProviderIDList: docker.Spec.ProviderIDList, Backend: infrav1.DevMachinePoolBackendSpec{Docker: &docker.Spec.Template},
	}}
}

// ToDockerMachinePool reverses ToDevMachinePool.
func ToDockerMachinePool(dev *infrav1.DevMachinePool) *infrav1.DockerMachinePool {
	return &infrav1.DockerMachinePool{ObjectMeta: dev.ObjectMeta, Status: dev.Status, Spec: infrav1.DockerMachinePoolSpec{
		ProviderID: dev.Spec.ProviderID, ProviderIDList: dev.Spec.ProviderIDList, Template: *dev.Spec.Backend.Docker,
	}}
}
