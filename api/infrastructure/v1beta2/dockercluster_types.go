// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// DockerCluster is the infrastructure of a cluster whose machines are containers: a network and a load balancer for the
// API servers.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=dockerclusters,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".metadata.labels['cluster\\.x-k8s\\.io/cluster-name']",description="Cluster of this DockerCluster"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the DockerCluster was created"
type DockerCluster struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the infrastructure.
	// +optional
	Spec DockerClusterSpec `json:"spec,omitempty"`

	// status is the observed state of the infrastructure.
	// +optional
	Status DockerClusterStatus `json:"status,omitempty"`
}

// GetConditions returns the conditions of the object without copying them.
func (c *DockerCluster) GetConditions() []metav1.Condition { return c.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (c *DockerCluster) SetConditions(conditions []metav1.Condition) {
	c.Status.Conditions = conditions
}

// DockerClusterList is a list of DockerClusters.
//
// +kubebuilder:object:root=true
type DockerClusterList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DockerClusters.
	Items []DockerCluster `json:"items"`
}

// DockerClusterTemplate is the template for the DockerClusters of the Clusters of a ClusterClass.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=dockerclustertemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=infrastructure-docker","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the template was created"
type DockerClusterTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +optional
	Spec DockerClusterTemplateSpec `json:"spec,omitempty"`
}

// DockerClusterTemplateList is a list of DockerClusterTemplates.
//
// +kubebuilder:object:root=true
type DockerClusterTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the DockerClusterTemplates.
	Items []DockerClusterTemplate `json:"items"`
}

// DockerClusterTemplateSpec holds the template for DockerClusters.
type DockerClusterTemplateSpec struct {
	// template is the template for DockerClusters.
	// +required
	Template DockerClusterTemplateResource `json:"template"`
}

// DockerClusterTemplateResource is the template for DockerClusters.
type DockerClusterTemplateResource struct {
	// ObjectMeta is the metadata of new DockerClusters.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())",message="the value of one of the labels is not valid: write it as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit, or leave it empty"
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new DockerClusters. Immutable.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="spec.template.spec cannot be changed: make another template and refer to that one"
	Spec DockerClusterSpec `json:"spec"`
}

// DockerClusterSpec is the desired state of a cluster's infrastructure.
type DockerClusterSpec struct {
	// controlPlaneEndpoint is the address of the load balancer. The provider sets it.
	// +optional
	ControlPlaneEndpoint APIEndpoint `json:"controlPlaneEndpoint,omitempty,omitzero"`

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

// DockerLoadBalancer configures the load balancer of the API servers, which is a container.
type DockerLoadBalancer struct {
	// ImageMeta is the image of the container. By default, the provider selects it.
	ImageMeta `json:",inline"`

	// customHAProxyConfigTemplateRef refers to a ConfigMap in the same namespace. Its key value holds a Go template for
	// the configuration of HAProxy. Defaults to the provider's own template.
	// +optional
	CustomHAProxyConfigTemplateRef *corev1.LocalObjectReference `json:"customHAProxyConfigTemplateRef,omitempty"`
}

// ImageMeta names a container image.
type ImageMeta struct {
	// imageRepository is the part of the image's name before the last '/'.
	// +optional
	ImageRepository string `json:"imageRepository,omitempty"`

	// imageTag is the tag of the image.
	// +optional
	ImageTag string `json:"imageTag,omitempty"`
}

// APIEndpoint is the address of the load balancer.
//
// +kubebuilder:validation:MinProperties=1
type APIEndpoint struct {
	// host is a DNS name or an IP address.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Host string `json:"host,omitempty"`

	// port is a TCP port.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port,omitempty"`
}

// DockerClusterStatus is the observed state of a cluster's infrastructure.
type DockerClusterStatus struct {
	// conditions are the current conditions of the DockerCluster.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization DockerClusterInitializationStatus `json:"initialization,omitempty,omitzero"`

	// failureDomains are the failure domains in the spec.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	FailureDomains []clusterv1.FailureDomain `json:"failureDomains,omitempty"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *DockerClusterDeprecatedStatus `json:"deprecated,omitempty"`
}

// DockerClusterInitializationStatus reports the steps that other controllers wait for.
//
// +kubebuilder:validation:MinProperties=1
type DockerClusterInitializationStatus struct {
	// provisioned is true once the network and the load balancer exist.
	// +optional
	Provisioned *bool `json:"provisioned,omitempty"`
}

// DockerClusterDeprecatedStatus holds status fields of earlier API versions.
type DockerClusterDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *DockerClusterV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// DockerClusterV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type DockerClusterV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions clusterv1.Conditions `json:"conditions,omitempty"`
}
