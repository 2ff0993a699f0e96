// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// DevMachinePoolTemplate is the template for pools of machines for development and tests.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=devmachinepooltemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the template was created"
type DevMachinePoolTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +optional
	Spec DevMachinePoolTemplateSpec `json:"spec,omitempty"`
}

// DevMachinePoolTemplateList is a list of DevMachinePoolTemplates.
//
// +kubebuilder:object:root=true
type DevMachinePoolTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DevMachinePoolTemplates.
	Items []DevMachinePoolTemplate `json:"items"`
}

// DevMachinePoolTemplateSpec holds the template for DevMachinePools.
type DevMachinePoolTemplateSpec struct {
	// template is the template for DevMachinePools.
	// +required
	Template DevMachinePoolTemplateResource `json:"template"`
}

// DevMachinePoolTemplateResource is the template for DevMachinePools.
type DevMachinePoolTemplateResource struct {
	// ObjectMeta is the metadata of new DevMachinePools.
	// +optional
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new DevMachinePools.
	// +required
	Spec DevMachinePoolSpec `json:"spec"`
}

// DevMachinePoolSpec is the desired state of a pool of machines for development and tests.
type DevMachinePoolSpec struct {
	// providerID is the ID of the pool. The provider sets it.
	// +optional
	ProviderID string `json:"providerID,omitempty"`

	// providerIDList are the IDs of the machines. The provider sets it.
	// +optional
	ProviderIDList []string `json:"providerIDList,omitempty"`

	// backend selects the type of the machines.
	// +optional
	Backend DevMachinePoolBackendSpec `json:"backend,omitempty"`
}

// DevMachinePoolBackendSpec configures the machines of a pool.
//
// +kubebuilder:validation:XValidation:rule="!has(self.docker) || !has(self.inMemory)",message="a backend is either docker or inMemory: remove one of them"
type DevMachinePoolBackendSpec struct {
	// docker creates containers.
	// +optional
	Docker *DockerMachinePoolMachineSpec `json:"docker,omitempty"`

	// inMemory simulates the machines in the controllers' process.
	// +optional
	InMemory *InMemoryMachineBackendSpec `json:"inMemory,omitempty"`
}

// DockerMachinePoolMachineSpec configures the containers of a pool.
type DockerMachinePoolMachineSpec struct {
	// customImage is the node image. Defaults to the image for the pool's version.
	// +optional
	CustomImage string `json:"customImage,omitempty"`

	// preLoadImages are images of the host to load into each machine before anything starts in it.
	// +optional
	PreLoadImages []string `json:"preLoadImages,omitempty"`

	// extraMounts are host paths to mount into each machine.
	// +optional
	ExtraMounts []Mount `json:"extraMounts,omitempty"`
}

// DockerMachinePoolTemplate is the template for pools of containers.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=dockermachinepooltemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the template was created"
type DockerMachinePoolTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +optional
	Spec DockerMachinePoolTemplateSpec `json:"spec,omitempty"`
}

// DockerMachinePoolTemplateList is a list of DockerMachinePoolTemplates.
//
// +kubebuilder:object:root=true
type DockerMachinePoolTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DockerMachinePoolTemplates.
	Items []DockerMachinePoolTemplate `json:"items"`
}

// DockerMachinePoolTemplateSpec holds the template for DockerMachinePools.
type DockerMachinePoolTemplateSpec struct {
	// template is the template for DockerMachinePools.
	// +required
	Template DockerMachinePoolTemplateResource `json:"template"`
}

// DockerMachinePoolTemplateResource is the template for DockerMachinePools.
type DockerMachinePoolTemplateResource struct {
	// ObjectMeta is the metadata of new DockerMachinePools.
	// +optional
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new DockerMachinePools.
	// +required
	Spec DockerMachinePoolSpec `json:"spec"`
}

// DockerMachinePoolSpec is the desired state of a pool of containers.
type DockerMachinePoolSpec struct {
	// template configures the containers.
	// +optional
	Template DockerMachinePoolMachineSpec `json:"template,omitempty"`

	// providerID is the ID of the pool. The provider sets it.
	// +optional
	ProviderID string `json:"providerID,omitempty"`

	// providerIDList are the IDs of the machines. The provider sets it.
	// +optional
	ProviderIDList []string `json:"providerIDList,omitempty"`
}
