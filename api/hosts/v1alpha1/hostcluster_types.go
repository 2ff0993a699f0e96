// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// HostCluster is the infrastructure of a cluster on Hosts: the endpoint of its API servers.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=hostclusters,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.initialization) || (self.spec.endpointType == oldSelf.spec.endpointType && has(self.spec.controlPlaneEndpoint) && self.spec.controlPlaneEndpoint == oldSelf.spec.controlPlaneEndpoint)",message="the endpoint cannot be changed once it is provisioned, because it is in the certificates: set it back, or create another cluster"
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".metadata.labels['cluster\\.x-k8s\\.io/cluster-name']",description="Cluster of this object"
// +kubebuilder:printcolumn:name="Endpoint",type="string",JSONPath=".spec.controlPlaneEndpoint.host",description="Address of the API servers"
// +kubebuilder:printcolumn:name="Type",type="string",JSONPath=".spec.endpointType",description="How the address is served"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the HostCluster was created"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.status) || !has(oldSelf.status.initialization) || !has(oldSelf.spec.site) || has(self.spec.site) && self.spec.site == oldSelf.spec.site",message="site cannot be changed, because new machines would take Hosts of another network: set it back, or create another cluster"
type HostCluster struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the infrastructure.
	// +optional
	// +kubebuilder:default={}
	Spec HostClusterSpec `json:"spec"`

	// status is the observed state of the infrastructure.
	// +optional
	Status HostClusterStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the object without copying them.
func (o *HostCluster) GetConditions() []metav1.Condition { return o.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (o *HostCluster) SetConditions(conditions []metav1.Condition) { o.Status.Conditions = conditions }

// HostClusterList is a list of HostClusters.
//
// +kubebuilder:object:root=true
type HostClusterList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the HostClusters.
	Items []HostCluster `json:"items"`
}

// HostClusterSpec is the desired state of a cluster's infrastructure on Hosts.
type HostClusterSpec struct {
	// controlPlaneEndpoint is the address and port of the API servers. Defaults to that of the Cluster.
	// +optional
	ControlPlaneEndpoint clusterv1.APIEndpoint `json:"controlPlaneEndpoint,omitempty,omitzero"`

	// endpointType is VirtualIP if the control planes hold the address among themselves. It is then a free IPv4 address of their network.
	// With LoadBalancer, the address belongs to a load balancer that you run.
	// With Host, it is that of the Host of the only control plane, which can then never be replaced. It defaults to that of a free Host.
	// With Name, it is a DNS name that needs no record, because each node leads it to a ready API server by itself.
	// +optional
	// +kubebuilder:default=VirtualIP
	// +kubebuilder:validation:Enum=VirtualIP;LoadBalancer;Host;Name
	EndpointType EndpointType `json:"endpointType,omitempty"`

	// site is that of the cluster's Hosts. Clusters of different sites can have the same addresses.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[-a-z0-9]*$`
	Site string `json:"site,omitempty"`

	// hostSelector limits the Hosts of all machines of the cluster.
	// +optional
	HostSelector *metav1.LabelSelector `json:"hostSelector,omitempty"`
}

// HostClusterStatus is the observed state of a cluster's infrastructure on Hosts.
type HostClusterStatus struct {
	// conditions are the current conditions of the HostCluster.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization InitializationStatus `json:"initialization,omitempty,omitzero"`

	// throughSSH is true if a Host of the cluster has a jump host. Slipway then reaches the endpoint through the Hosts.
	// +optional
	ThroughSSH bool `json:"throughSSH,omitempty"`

	// apiServers are the control planes behind an endpoint of the type Name.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	APIServers []APIServer `json:"apiServers,omitempty"`
}

// APIServer is a control plane, as clients outside its cluster reach it.
type APIServer struct {
	// host is the name of the Host.
	// +required
	// +kubebuilder:validation:MaxLength=253
	Host string `json:"host"`

	// address is the IPv4 address for a DNS record of the endpoint.
	// +required
	// +kubebuilder:validation:MaxLength=15
	Address string `json:"address"`
}

// InitializationStatus reports the steps that other controllers wait for.
//
// +kubebuilder:validation:MinProperties=1
type InitializationStatus struct {
	// provisioned is true once an endpoint is valid, or the bootstrap of a machine has started.
	// +optional
	Provisioned *bool `json:"provisioned,omitempty"`
}

// HostClusterTemplate is the template for the HostClusters of the Clusters of a ClusterClass.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=hostclustertemplates,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1alpha1","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:metadata:labels="clusterctl.cluster.x-k8s.io/move="
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the HostClusterTemplate was created"
type HostClusterTemplate struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec holds the template.
	// +required
	Spec HostClusterTemplateSpec `json:"spec"`
}

// HostClusterTemplateList is a list of HostClusterTemplates.
//
// +kubebuilder:object:root=true
type HostClusterTemplateList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the HostClusterTemplates.
	Items []HostClusterTemplate `json:"items"`
}

// HostClusterTemplateSpec holds the template for HostClusters.
type HostClusterTemplateSpec struct {
	// template is the template for HostClusters.
	// +required
	Template HostClusterTemplateResource `json:"template"`
}

// HostClusterTemplateResource is the template for HostClusters.
type HostClusterTemplateResource struct {
	// metadata is the metadata of new HostClusters.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())",message="the value of one of the labels is not valid: write it as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit, or leave it empty"
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new HostClusters.
	// +required
	Spec HostClusterSpec `json:"spec"`
}
