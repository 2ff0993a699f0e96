// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// DevMachine is a machine for development and tests. It is a container or runs in the memory of the controllers'
// process.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=devmachines,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".metadata.labels['cluster\\.x-k8s\\.io/cluster-name']",description="Cluster of this DevMachine"
// +kubebuilder:printcolumn:name="Provider ID",type="string",JSONPath=".spec.providerID",description="Identity of the machine",priority=10
// +kubebuilder:printcolumn:name="Failure domain",type="string",JSONPath=".status.failureDomain",description="Failure domain that the machine is said to be in"
// +kubebuilder:printcolumn:name="IP",type="string",JSONPath=".status.addresses[?(@.type==\"InternalIP\")].address",description="Addresses of the machine",priority=10
// +kubebuilder:printcolumn:name="Paused",type="string",JSONPath=".status.conditions[?(@.type==\"Paused\")].status",description="Whether controllers leave the DevMachine alone",priority=10
// +kubebuilder:printcolumn:name="Provisioned",type="string",JSONPath=".status.initialization.provisioned",description="Whether the machine is there"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the DevMachine was created"
type DevMachine struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the machine.
	// +optional
	Spec DevMachineSpec `json:"spec,omitempty"`

	// status is the observed state of the machine.
	// +optional
	Status DevMachineStatus `json:"status,omitempty"`
}

// GetConditions returns the conditions of the object without copying them.
func (m *DevMachine) GetConditions() []metav1.Condition { return m.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (m *DevMachine) SetConditions(conditions []metav1.Condition) { m.Status.Conditions = conditions }

// DevMachineList is a list of DevMachines.
//
// +kubebuilder:object:root=true
type DevMachineList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DevMachines.
	Items []DevMachine `json:"items"`
}

// DevMachineTemplate is the template for DevMachines. It is immutable: to change machines, create another template and
// refer to that.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=devmachinetemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the template was created"
type DevMachineTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +optional
	Spec DevMachineTemplateSpec `json:"spec,omitempty"`

	// status describes the machines to an autoscaler before any exist.
	// +optional
	Status DevMachineTemplateStatus `json:"status,omitempty"`
}

// DevMachineTemplateList is a list of DevMachineTemplates.
//
// +kubebuilder:object:root=true
type DevMachineTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DevMachineTemplates.
	Items []DevMachineTemplate `json:"items"`
}

// DevMachineTemplateSpec holds the template for DevMachines.
type DevMachineTemplateSpec struct {
	// template is the template for DevMachines.
	// +required
	Template DevMachineTemplateResource `json:"template"`
}

// DevMachineTemplateResource is the template for DevMachines.
type DevMachineTemplateResource struct {
	// ObjectMeta is the metadata of new DevMachines.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())",message="the value of one of the labels is not valid: write it as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit, or leave it empty"
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new DevMachines. Immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="spec.template.spec cannot be changed: make another template and refer to that one"
	Spec DevMachineSpec `json:"spec"`
}

// DevMachineTemplateStatus describes the machines to an autoscaler before any exist.
type DevMachineTemplateStatus struct {
	// capacity is the capacity of a machine created from this template.
	// +optional
	Capacity corev1.ResourceList `json:"capacity,omitempty"`

	// nodeInfo describes the Node of such a machine.
	// +optional
	NodeInfo NodeInfo `json:"nodeInfo,omitempty,omitzero"`
}

// DevMachineSpec is the desired state of a machine for development and tests.
type DevMachineSpec struct {
	// providerID is the ID of the machine. The provider sets it.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	ProviderID string `json:"providerID,omitempty"`

	// backend selects the type of the machine. The type is immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="!has(self.docker) || !has(self.inMemory)",message="a backend is either docker or inMemory: remove one of them"
	// +kubebuilder:validation:XValidation:rule="has(self.inMemory) == has(oldSelf.inMemory)",message="a backend cannot be changed for another one: have the Machine replaced"
	// +kubebuilder:validation:XValidation:rule=`(has(self.docker) && has(self.docker.customImage) ? self.docker.customImage : "") == (has(oldSelf.docker) && has(oldSelf.docker.customImage) ? oldSelf.docker.customImage : "")`,message="docker.customImage cannot be changed once the machine is made from it: set it back, or have the Machine replaced by one with another image"
	Backend DevMachineBackendSpec `json:"backend"`
}

// DevMachineBackendSpec configures a machine. Without a field, it is docker.
type DevMachineBackendSpec struct {
	// docker creates a container, as a DockerMachine does. The machine's cluster must be a DevCluster with the same
	// backend.
	// +optional
	Docker *DockerMachineBackendSpec `json:"docker,omitempty"`

	// inMemory simulates the machine in the controllers' process.
	// +optional
	InMemory *InMemoryMachineBackendSpec `json:"inMemory,omitempty"`
}

// DockerMachineBackendSpec configures a machine that is a container.
type DockerMachineBackendSpec struct {
	// customImage is the node image. Defaults to the image for the Machine's version. Immutable.
	// +optional
	CustomImage string `json:"customImage,omitempty"`

	// preLoadImages are images of the host to load into the machine before anything starts in it.
	// +optional
	PreLoadImages []string `json:"preLoadImages,omitempty"`

	// extraMounts are host paths to mount into the machine.
	// +optional
	ExtraMounts []Mount `json:"extraMounts,omitempty"`

	// bootstrapTimeout limits the execution of the bootstrap data, as a duration such as 5m. Defaults to 5m.
	// +optional
	BootstrapTimeout *metav1.Duration `json:"bootstrapTimeout,omitempty"`
}

// InMemoryMachineBackendSpec defines the start-up times of a simulated machine's components. They start one after the
// other: vm, node and, on control-plane machines, etcd and apiServer. A component that is not set starts immediately.
type InMemoryMachineBackendSpec struct {
	// vm is the machine itself. It starts when the bootstrap data exists.
	// +optional
	VM *InMemoryComponentSpec `json:"vm,omitempty"`

	// node is the machine's Node. It becomes Ready at the end of its start-up.
	// +optional
	Node *InMemoryComponentSpec `json:"node,omitempty"`

	// apiServer is the API server of a control-plane machine.
	// +optional
	APIServer *InMemoryComponentSpec `json:"apiServer,omitempty"`

	// etcd is the etcd member of a control-plane machine. It is a learner until the end of its start-up and then votes.
	// +optional
	Etcd *InMemoryComponentSpec `json:"etcd,omitempty"`
}

// InMemoryComponentSpec configures a component of a simulated machine.
type InMemoryComponentSpec struct {
	// provisioning configures the start-up of the component.
	// +optional
	Provisioning InMemoryProvisioningSettings `json:"provisioning,omitempty,omitzero"`
}

// InMemoryProvisioningSettings define the start-up time of a component.
type InMemoryProvisioningSettings struct {
	// startupDuration is the minimum start-up time, for example 10s.
	// +required
	StartupDuration metav1.Duration `json:"startupDuration"`

	// startupJitter is the maximum additional start-up time as a fraction of startupDuration, for example "0.2" for up
	// to a fifth. The actual value depends on the machine's identity. Defaults to none.
	// +optional
	StartupJitter string `json:"startupJitter,omitempty"`
}

// DevMachineStatus is the observed state of a machine.
type DevMachineStatus struct {
	// conditions are the current conditions of the DevMachine.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization DevMachineInitializationStatus `json:"initialization,omitempty,omitzero"`

	// addresses are the addresses of the machine.
	// +optional
	Addresses []clusterv1.MachineAddress `json:"addresses,omitempty"`

	// failureDomain is the simulated failure domain of the machine.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	FailureDomain string `json:"failureDomain,omitempty"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *DevMachineDeprecatedStatus `json:"deprecated,omitempty"`
}

// DevMachineInitializationStatus reports the steps that other controllers wait for.
//
// +kubebuilder:validation:MinProperties=1
type DevMachineInitializationStatus struct {
	// provisioned is true once the machine is running.
	// +optional
	Provisioned *bool `json:"provisioned,omitempty"`
}

// DevMachineDeprecatedStatus holds status fields of earlier API versions.
type DevMachineDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *DevMachineV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// DevMachineV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type DevMachineV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions clusterv1.Conditions `json:"conditions,omitempty"`
}
