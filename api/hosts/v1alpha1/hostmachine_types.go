// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// HostMachine is a machine on a Host. It claims a Host that fits, and returns it when it is deleted.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=hostmachines,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.spec) || !has(oldSelf.spec.providerID) || !has(oldSelf.spec.claim) || (has(self.spec) && has(self.spec.providerID) && has(self.spec.claim) && self.spec.providerID == oldSelf.spec.providerID && self.spec.claim == oldSelf.spec.claim)",message="spec.providerID and spec.claim cannot be changed once the machine is on its Host: delete the Machine to replace it"
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".metadata.labels['cluster\\.x-k8s\\.io/cluster-name']",description="Cluster of this object"
// +kubebuilder:printcolumn:name="Host",type="string",JSONPath=".spec.claim.host",description="Host of the machine"
// +kubebuilder:printcolumn:name="Failure domain",type="string",JSONPath=".status.failureDomain",description="Failure domain of the Host"
// +kubebuilder:printcolumn:name="Provisioned",type="string",JSONPath=".status.initialization.provisioned",description="Whether the bootstrap has started"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the HostMachine was created"
type HostMachine struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the machine.
	// +optional
	Spec HostMachineSpec `json:"spec,omitempty"`

	// status is the observed state of the machine.
	// +optional
	Status HostMachineStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the object without copying them.
func (o *HostMachine) GetConditions() []metav1.Condition { return o.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (o *HostMachine) SetConditions(conditions []metav1.Condition) { o.Status.Conditions = conditions }

// HostMachineList is a list of HostMachines.
//
// +kubebuilder:object:root=true
type HostMachineList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the HostMachines.
	Items []HostMachine `json:"items"`
}

// HostMachineSpec is the desired state of a machine on a Host.
type HostMachineSpec struct {
	HostMachineSettings `json:",inline"`

	// claim is the Host that the machine has chosen. The provider sets it.
	// +optional
	Claim *MachineClaim `json:"claim,omitempty"`

	// providerID is the ID of the machine. The provider sets it when the claim is on the host.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	ProviderID string `json:"providerID,omitempty"`
}

// HostMachineSettings are the fields of a HostMachine that users set.
type HostMachineSettings struct {
	// hostSelector limits the Hosts by their labels.
	// +optional
	HostSelector *metav1.LabelSelector `json:"hostSelector,omitempty"`

	// architecture limits the Hosts to one processor architecture.
	// +optional
	// +kubebuilder:validation:Enum=amd64;arm64
	Architecture string `json:"architecture,omitempty"`

	// minimum is the smallest size of a Host.
	// +optional
	Minimum HostSize `json:"minimum,omitempty,omitzero"`

	// bootstrapTimeoutSeconds limits the execution of the bootstrap data. Defaults to 900.
	// +optional
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=86400
	BootstrapTimeoutSeconds int32 `json:"bootstrapTimeoutSeconds,omitempty"`
}

// HostSize is compared with status.system of Hosts.
type HostSize struct {
	// cpus is the number of processors.
	// +optional
	// +kubebuilder:validation:Minimum=1
	CPUs int32 `json:"cpus,omitempty"`

	// memory is the size of the memory, such as 15Gi. Linux reports a little less than is installed.
	// +optional
	Memory *resource.Quantity `json:"memory,omitempty"`

	// storage is the size of the file system of /var/lib, such as 100Gi.
	// +optional
	Storage *resource.Quantity `json:"storage,omitempty"`
}

// MachineClaim is the Host that a machine has chosen.
type MachineClaim struct {
	// host is the name of the Host.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Host string `json:"host"`

	// id is spec.claim.id of the Host while it belongs to this machine.
	// +required
	// +kubebuilder:validation:MaxLength=100
	// +kubebuilder:validation:Pattern=`^[-A-Za-z0-9.]+$`
	ID string `json:"id"`
}

// HostMachineStatus is the observed state of a machine on a Host.
type HostMachineStatus struct {
	// conditions are the current conditions of the HostMachine.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization InitializationStatus `json:"initialization,omitempty,omitzero"`

	// addresses are the name and the address of the Host.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=8
	Addresses []clusterv1.MachineAddress `json:"addresses,omitempty"`

	// failureDomain is the failure domain of the Host.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	FailureDomain string `json:"failureDomain,omitempty"`
}

// HostMachineTemplate is the template for HostMachines. It is immutable: to change machines, create another template and refer to that.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=hostmachinetemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the HostMachineTemplate was created"
type HostMachineTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +required
	Spec HostMachineTemplateSpec `json:"spec"`

	// status describes the machines to an autoscaler before any exist.
	// +optional
	Status HostMachineTemplateStatus `json:"status,omitempty,omitzero"`
}

// HostMachineTemplateList is a list of HostMachineTemplates.
//
// +kubebuilder:object:root=true
type HostMachineTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the HostMachineTemplates.
	Items []HostMachineTemplate `json:"items"`
}

// HostMachineTemplateSpec holds the template for HostMachines.
type HostMachineTemplateSpec struct {
	// template is the template for HostMachines.
	// +required
	Template HostMachineTemplateResource `json:"template"`
}

// HostMachineTemplateResource is the template for HostMachines.
type HostMachineTemplateResource struct {
	// metadata is the metadata of new HostMachines.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())",message="the value of one of the labels is not valid: write it as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit, or leave it empty"
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new HostMachines. Immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="spec.template.spec cannot be changed: make another template and refer to that one"
	Spec HostMachineSettings `json:"spec"`
}

// HostMachineTemplateStatus describes the machines to an autoscaler before any exist.
type HostMachineTemplateStatus struct {
	// capacity is the least that each Host has which fits the template.
	// +optional
	Capacity corev1.ResourceList `json:"capacity,omitempty"`

	// nodeInfo describes the Node of such a machine.
	// +optional
	NodeInfo infrav1.NodeInfo `json:"nodeInfo,omitempty,omitzero"`
}
