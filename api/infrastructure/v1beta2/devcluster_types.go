// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// DevCluster is the infrastructure of a cluster for development and tests. It consists of containers or runs in the
// memory of the controllers' process.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=devclusters,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".metadata.labels['cluster\\.x-k8s\\.io/cluster-name']",description="Cluster of this DevCluster"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the DevCluster was created"
type DevCluster struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the infrastructure.
	// +optional
	Spec DevClusterSpec `json:"spec,omitempty"`

	// status is the observed state of the infrastructure.
	// +optional
	Status DevClusterStatus `json:"status,omitempty"`
}

// GetConditions returns the conditions of the object without copying them.
func (c *DevCluster) GetConditions() []metav1.Condition { return c.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (c *DevCluster) SetConditions(conditions []metav1.Condition) { c.Status.Conditions = conditions }

// DevClusterList is a list of DevClusters.
//
// +kubebuilder:object:root=true
type DevClusterList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DevClusters.
	Items []DevCluster `json:"items"`
}

// DevClusterTemplate is the template for the DevClusters of the Clusters of a ClusterClass.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=devclustertemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the template was created"
type DevClusterTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +optional
	Spec DevClusterTemplateSpec `json:"spec,omitempty"`
}

// DevClusterTemplateList is a list of DevClusterTemplates.
//
// +kubebuilder:object:root=true
type DevClusterTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DevClusterTemplates.
	Items []DevClusterTemplate `json:"items"`
}

// DevClusterTemplateSpec holds the template for DevClusters.
type DevClusterTemplateSpec struct {
	// template is the template for DevClusters.
	// +required
	Template DevClusterTemplateResource `json:"template"`
}

// DevClusterTemplateResource is the template for DevClusters.
type DevClusterTemplateResource struct {
	// ObjectMeta is the metadata of new DevClusters.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())",message="the value of one of the labels is not valid: write it as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit, or leave it empty"
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new DevClusters. Immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="spec.template.spec cannot be changed: make another template and refer to that one"
	Spec DevClusterSpec `json:"spec"`
}

// DevClusterSpec is the desired state of a cluster's infrastructure.
type DevClusterSpec struct {
	// controlPlaneEndpoint is the address of the cluster's API server. The provider sets it.
	// +optional
	ControlPlaneEndpoint APIEndpoint `json:"controlPlaneEndpoint,omitempty,omitzero"`

	// backend selects the type of the infrastructure. The type is immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="!has(self.docker) || !has(self.inMemory)",message="a backend is either docker or inMemory: remove one of them"
	// +kubebuilder:validation:XValidation:rule="has(self.inMemory) == has(oldSelf.inMemory)",message="a backend cannot be changed for another one: make another cluster"
	Backend DevClusterBackendSpec `json:"backend"`
}

// DevClusterBackendSpec configures the infrastructure of a cluster. Without a field, it is docker.
type DevClusterBackendSpec struct {
	// docker creates containers, as a DockerCluster does. The cluster's machines must be DevMachines with the same
	// backend.
	// +optional
	Docker *DockerClusterBackendSpec `json:"docker,omitempty"`

	// inMemory simulates the cluster in the controllers' process.
	// +optional
	InMemory *InMemoryClusterBackendSpec `json:"inMemory,omitempty"`
}

// DockerClusterBackendSpec configures the infrastructure of a cluster whose machines are containers.
type DockerClusterBackendSpec struct {
	// failureDomains are simulated failure domains, sorted by name. All containers run on one host; use the names to
	// test how machines are spread.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:XValidation:rule="self.all(i, d, i == 0 || self[i - 1].name < d.name)",message="failureDomains have to stand in the order of their names: sort them by name"
	FailureDomains []clusterv1.FailureDomain `json:"failureDomains,omitempty"`

	// loadBalancer configures the load balancer of the API servers.
	// +optional
	LoadBalancer DockerLoadBalancer `json:"loadBalancer,omitempty"`
}

// InMemoryClusterBackendSpec configures a simulated cluster. It has no fields.
type InMemoryClusterBackendSpec struct{}

// DevClusterStatus is the observed state of a cluster's infrastructure.
type DevClusterStatus struct {
	// conditions are the current conditions of the DevCluster.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization DevClusterInitializationStatus `json:"initialization,omitempty,omitzero"`

	// failureDomains are the failure domains for machines.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	FailureDomains []clusterv1.FailureDomain `json:"failureDomains,omitempty"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *DevClusterDeprecatedStatus `json:"deprecated,omitempty"`
}

// DevClusterInitializationStatus reports the steps that other controllers wait for.
//
// +kubebuilder:validation:MinProperties=1
type DevClusterInitializationStatus struct {
	// provisioned is true once the endpoint exists.
	// +optional
	Provisioned *bool `json:"provisioned,omitempty"`
}

// DevClusterDeprecatedStatus holds status fields of earlier API versions.
type DevClusterDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *DevClusterV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// DevClusterV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type DevClusterV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions clusterv1.Conditions `json:"conditions,omitempty"`
}
