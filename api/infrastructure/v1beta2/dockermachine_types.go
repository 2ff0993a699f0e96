// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// DockerMachine is a machine that is a container.
//
// +kubebuilder:validation:XValidation:rule=`(has(self.spec) && has(self.spec.customImage) ? self.spec.customImage : "") == (has(oldSelf.spec) && has(oldSelf.spec.customImage) ? oldSelf.spec.customImage : "")`,message="spec.customImage cannot be changed once the machine is made from it: set it back, or have the Machine replaced by one with another image"
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=dockermachines,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".metadata.labels['cluster\\.x-k8s\\.io/cluster-name']",description="Cluster of this DockerMachine"
// +kubebuilder:printcolumn:name="Provider ID",type="string",JSONPath=".spec.providerID",description="Identity of the container",priority=10
// +kubebuilder:printcolumn:name="Failure domain",type="string",JSONPath=".status.failureDomain",description="Failure domain that the container is said to be in"
// +kubebuilder:printcolumn:name="IP",type="string",JSONPath=".status.addresses[?(@.type==\"InternalIP\")].address",description="Addresses of the container",priority=10
// +kubebuilder:printcolumn:name="Paused",type="string",JSONPath=".status.conditions[?(@.type==\"Paused\")].status",description="Whether controllers leave the DockerMachine alone",priority=10
// +kubebuilder:printcolumn:name="Provisioned",type="string",JSONPath=".status.initialization.provisioned",description="Whether the machine is there"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the DockerMachine was created"
type DockerMachine struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the machine.
	// +optional
	Spec DockerMachineSpec `json:"spec,omitempty"`

	// status is the observed state of the machine.
	// +optional
	Status DockerMachineStatus `json:"status,omitempty"`
}

// GetConditions returns the conditions of the object without copying them.
func (m *DockerMachine) GetConditions() []metav1.Condition { return m.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (m *DockerMachine) SetConditions(conditions []metav1.Condition) {
	m.Status.Conditions = conditions
}

// DockerMachineList is a list of DockerMachines.
//
// +kubebuilder:object:root=true
type DockerMachineList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DockerMachines.
	Items []DockerMachine `json:"items"`
}

// DockerMachineTemplate is the template for DockerMachines. It is immutable: to change machines, create another
// template and refer to that.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=dockermachinetemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the template was created"
type DockerMachineTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +optional
	Spec DockerMachineTemplateSpec `json:"spec,omitempty"`

	// status describes the machines to an autoscaler before any exist.
	// +optional
	Status DockerMachineTemplateStatus `json:"status,omitempty"`
}

// DockerMachineTemplateList is a list of DockerMachineTemplates.
//
// +kubebuilder:object:root=true
type DockerMachineTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DockerMachineTemplates.
	Items []DockerMachineTemplate `json:"items"`
}

// DockerMachineTemplateSpec holds the template for DockerMachines.
type DockerMachineTemplateSpec struct {
	// template is the template for DockerMachines.
	// +required
	Template DockerMachineTemplateResource `json:"template"`
}

// DockerMachineTemplateResource is the template for DockerMachines.
type DockerMachineTemplateResource struct {
	// ObjectMeta is the metadata of new DockerMachines.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())",message="the value of one of the labels is not valid: write it as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit, or leave it empty"
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new DockerMachines. Immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="spec.template.spec cannot be changed: make another template and refer to that one"
	Spec DockerMachineSpec `json:"spec"`
}

// DockerMachineTemplateStatus describes the machines to an autoscaler before any exist.
type DockerMachineTemplateStatus struct {
	// capacity is the capacity of a machine created from this template.
	// +optional
	Capacity corev1.ResourceList `json:"capacity,omitempty"`

	// nodeInfo describes the Node of such a machine.
	// +optional
	NodeInfo NodeInfo `json:"nodeInfo,omitempty,omitzero"`
}

// NodeInfo has the values of the labels kubernetes.io/arch and kubernetes.io/os of a Node.
type NodeInfo struct {
	// architecture is the processor architecture, such as amd64.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Architecture string `json:"architecture,omitempty"`

	// operatingSystem is the operating system, such as linux.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	OperatingSystem string `json:"operatingSystem,omitempty"`
}

// DockerMachineSpec is the desired state of a machine that is a container.
type DockerMachineSpec struct {
	// providerID is the ID of the container. The provider sets it.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	ProviderID string `json:"providerID,omitempty"`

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

// Mount is a host path to mount into a machine.
//
// +kubebuilder:validation:XValidation:rule="has(self.hostPath) && has(self.containerPath)",message="a mount needs both hostPath and containerPath"
type Mount struct {
	// containerPath is the path in the machine.
	// +optional
	ContainerPath string `json:"containerPath,omitempty"`

	// hostPath is the path on the host.
	// +optional
	HostPath string `json:"hostPath,omitempty"`

	// readOnly mounts the path read-only.
	// +optional
	Readonly bool `json:"readOnly,omitempty"`
}

// DockerMachineStatus is the observed state of a machine that is a container.
type DockerMachineStatus struct {
	// conditions are the current conditions of the DockerMachine.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization DockerMachineInitializationStatus `json:"initialization,omitempty,omitzero"`

	// loadBalancerConfigured is true once the load balancer forwards connections to the control-plane machine.
	// +optional
	LoadBalancerConfigured bool `json:"loadBalancerConfigured"`

	// addresses are the addresses of the container.
	// +optional
	Addresses []clusterv1.MachineAddress `json:"addresses,omitempty"`

	// failureDomain is the simulated failure domain of the container.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	FailureDomain string `json:"failureDomain,omitempty"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *DockerMachineDeprecatedStatus `json:"deprecated,omitempty"`
}

// DockerMachineInitializationStatus reports the steps that other controllers wait for.
//
// +kubebuilder:validation:MinProperties=1
type DockerMachineInitializationStatus struct {
	// provisioned is true once the container is running.
	// +optional
	Provisioned *bool `json:"provisioned,omitempty"`
}

// DockerMachineDeprecatedStatus holds status fields of earlier API versions.
type DockerMachineDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *DockerMachineV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// DockerMachineV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type DockerMachineV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions clusterv1.Conditions `json:"conditions,omitempty"`
}
