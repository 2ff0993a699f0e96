// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ClusterPhase summarizes the progress of a Cluster for users. Controllers read conditions and fields instead.
type ClusterPhase string

// The phases of a Cluster, in order.
const (
	ClusterPhasePending      ClusterPhase = "Pending"
	ClusterPhaseProvisioning ClusterPhase = "Provisioning"
	ClusterPhaseProvisioned  ClusterPhase = "Provisioned"
	ClusterPhaseDeleting     ClusterPhase = "Deleting"
	ClusterPhaseFailed       ClusterPhase = "Failed"
	ClusterPhaseUnknown      ClusterPhase = "Unknown"
)

// Cluster is a Kubernetes cluster. It connects the objects of an infrastructure provider and a control-plane provider
// and reports the state of the whole cluster.
//
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 63",message="the name of a Cluster is used as the value of a label: choose one of at most 63 characters"
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=clusters,shortName=cl,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=cluster-api","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="ClusterClass",type="string",JSONPath=".spec.topology.classRef.name",description="ClusterClass of this Cluster; empty when its topology is not managed"
// +kubebuilder:printcolumn:name="Available",type="string",JSONPath=".status.conditions[?(@.type==\"Available\")].status",description="Whether the Cluster can be used"
// +kubebuilder:printcolumn:name="CP Desired",type=integer,JSONPath=".status.controlPlane.desiredReplicas",description="Control-plane machines asked for"
// +kubebuilder:printcolumn:name="CP Current",type="integer",JSONPath=".status.controlPlane.replicas",description="Control-plane machines that exist",priority=10
// +kubebuilder:printcolumn:name="CP Ready",type="integer",JSONPath=".status.controlPlane.readyReplicas",description="Control-plane machines that are ready",priority=10
// +kubebuilder:printcolumn:name="CP Available",type=integer,JSONPath=".status.controlPlane.availableReplicas",description="Control-plane machines that are available"
// +kubebuilder:printcolumn:name="CP Up-to-date",type=integer,JSONPath=".status.controlPlane.upToDateReplicas",description="Control-plane machines that match their specification"
// +kubebuilder:printcolumn:name="W Desired",type=integer,JSONPath=".status.workers.desiredReplicas",description="Worker machines asked for"
// +kubebuilder:printcolumn:name="W Current",type="integer",JSONPath=".status.workers.replicas",description="Worker machines that exist",priority=10
// +kubebuilder:printcolumn:name="W Ready",type="integer",JSONPath=".status.workers.readyReplicas",description="Worker machines that are ready",priority=10
// +kubebuilder:printcolumn:name="W Available",type=integer,JSONPath=".status.workers.availableReplicas",description="Worker machines that are available"
// +kubebuilder:printcolumn:name="W Up-to-date",type=integer,JSONPath=".status.workers.upToDateReplicas",description="Worker machines that match their specification"
// +kubebuilder:printcolumn:name="Paused",type="string",JSONPath=".status.conditions[?(@.type==\"Paused\")].status",description="Whether controllers leave the Cluster alone",priority=10
// +kubebuilder:printcolumn:name="Phase",type="string",JSONPath=".status.phase",description="How far the Cluster has come"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the Cluster was created"
// +kubebuilder:printcolumn:name="Version",type="string",JSONPath=".spec.topology.version",description="Kubernetes version of the topology, if it is managed"
type Cluster struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata. The name is limited to 63 characters because it is used as a label
	// value.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the Cluster.
	// +required
	Spec ClusterSpec `json:"spec,omitempty,omitzero"`

	// status is the observed state of the Cluster.
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status ClusterStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the object without copying them.
func (c *Cluster) GetConditions() []metav1.Condition { return c.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (c *Cluster) SetConditions(conditions []metav1.Condition) { c.Status.Conditions = conditions }

// ClusterList is a list of Clusters.
//
// +kubebuilder:object:root=true
type ClusterList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the Clusters.
	Items []Cluster `json:"items"`
}

// ClusterSpec is the desired state of a Cluster.
//
// +kubebuilder:validation:XValidation:rule="has(self.controlPlaneRef) || has(self.infrastructureRef) || has(self.topology)",message="a Cluster needs at least one of infrastructureRef, controlPlaneRef and topology, or nothing can be made of it: give infrastructureRef and controlPlaneRef"
// +kubebuilder:validation:XValidation:rule="!has(self.controlPlaneEndpoint) || !has(self.controlPlaneEndpoint.host) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind != 'KubeadmControlPlane' || self.controlPlaneEndpoint.host.matches('^[A-Za-z0-9._-]+$') || isIP(self.controlPlaneEndpoint.host) || (oldSelf.hasValue() && has(oldSelf.value().controlPlaneEndpoint) && has(oldSelf.value().controlPlaneEndpoint.host) && oldSelf.value().controlPlaneEndpoint.host == self.controlPlaneEndpoint.host)",optionalOldSelf=true,message="controlPlaneEndpoint.host has to be a DNS name or an IP address alone, such as api.example.com or 192.0.2.10: leave out the scheme, brackets and the path, and give the port in controlPlaneEndpoint.port",fieldPath=".controlPlaneEndpoint.host"
// +kubebuilder:validation:XValidation:rule="!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind != 'KubeadmControlPlane' || !has(self.clusterNetwork.serviceDomain) || !format.dns1123Subdomain().validate(self.clusterNetwork.serviceDomain).hasValue() || (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.serviceDomain) && oldSelf.value().clusterNetwork.serviceDomain == self.clusterNetwork.serviceDomain)",optionalOldSelf=true,message="not a DNS domain for kubeadm: use lower-case letters, digits, '-' and '.', and begin and end with a letter or digit, such as cluster.local",fieldPath=".clusterNetwork.serviceDomain"
// +kubebuilder:validation:XValidation:rule="!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind != 'KubeadmControlPlane' || !has(self.clusterNetwork.services) || self.clusterNetwork.services.cidrBlocks.all(c, !isCIDR(c) || (cidr(c).ip().family() == 4 ? cidr(c).prefixLength() >= 12 && cidr(c).prefixLength() <= 28 : cidr(c).prefixLength() >= 108 && cidr(c).prefixLength() <= 124)) || (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.services) && oldSelf.value().clusterNetwork.services.cidrBlocks == self.clusterNetwork.services.cidrBlocks)",optionalOldSelf=true,message="Kubernetes does not support the size of this network of Services: use a prefix from /12 to /28 for IPv4, and from /108 to /124 for IPv6",fieldPath=".clusterNetwork.services"
// +kubebuilder:validation:XValidation:rule="!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind != 'KubeadmControlPlane' || !has(self.clusterNetwork.services) || self.clusterNetwork.services.cidrBlocks.exists(c, !isCIDR(c)) || self.clusterNetwork.services.cidrBlocks.size() == 1 || (self.clusterNetwork.services.cidrBlocks.size() == 2 && cidr(self.clusterNetwork.services.cidrBlocks[0]).ip().family() != cidr(self.clusterNetwork.services.cidrBlocks[1]).ip().family()) || (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.services) && oldSelf.value().clusterNetwork.services.cidrBlocks == self.clusterNetwork.services.cidrBlocks)",optionalOldSelf=true,message="several networks of one IP family: give one, or one of IPv4 and one of IPv6",fieldPath=".clusterNetwork.services"
// +kubebuilder:validation:XValidation:rule="!has(self.clusterNetwork) || !has(self.controlPlaneRef) || self.controlPlaneRef.kind != 'KubeadmControlPlane' || !has(self.clusterNetwork.pods) || self.clusterNetwork.pods.cidrBlocks.exists(c, !isCIDR(c)) || self.clusterNetwork.pods.cidrBlocks.size() == 1 || (self.clusterNetwork.pods.cidrBlocks.size() == 2 && cidr(self.clusterNetwork.pods.cidrBlocks[0]).ip().family() != cidr(self.clusterNetwork.pods.cidrBlocks[1]).ip().family()) || (oldSelf.hasValue() && has(oldSelf.value().clusterNetwork) && has(oldSelf.value().clusterNetwork.pods) && oldSelf.value().clusterNetwork.pods.cidrBlocks == self.clusterNetwork.pods.cidrBlocks)",optionalOldSelf=true,message="several networks of one IP family: give one, or one of IPv4 and one of IPv6",fieldPath=".clusterNetwork.pods"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.controlPlaneRef) || has(self.controlPlaneRef)",message="controlPlaneRef cannot be removed once it is set: put it back, or delete the Cluster"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.infrastructureRef) || has(self.infrastructureRef)",message="infrastructureRef cannot be removed once it is set: put it back, or delete the Cluster"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.topology) || has(self.topology)",message="topology cannot be removed once it is set: put it back, or delete the Cluster"
// +kubebuilder:validation:MinProperties=1
type ClusterSpec struct {
	// paused stops all controllers from acting on this Cluster and its objects.
	// +optional
	Paused *bool `json:"paused,omitempty"`

	// clusterNetwork defines the networks inside the cluster. Providers read it when they create machines; changes do
	// not affect existing machines.
	// +optional
	ClusterNetwork ClusterNetwork `json:"clusterNetwork,omitempty,omitzero"`

	// controlPlaneEndpoint is the address of the API server. By default, it is copied from the infrastructure or
	// control-plane object once that object reports it.
	// +optional
	ControlPlaneEndpoint APIEndpoint `json:"controlPlaneEndpoint,omitempty,omitzero"`

	// controlPlaneRef refers to the control-plane provider's object, for example a KubeadmControlPlane. You can create
	// that object after the Cluster.
	// +optional
	ControlPlaneRef ContractVersionedObjectReference `json:"controlPlaneRef,omitempty,omitzero"`

	// infrastructureRef refers to the infrastructure provider's object, for example a DockerCluster. You can create
	// that object after the Cluster.
	// +optional
	InfrastructureRef ContractVersionedObjectReference `json:"infrastructureRef,omitempty,omitzero"`

	// topology describes the whole cluster based on a ClusterClass. The controllers create the infrastructure, the
	// control plane and the workers from it, and set controlPlaneRef and infrastructureRef.
	// +optional
	Topology Topology `json:"topology,omitempty,omitzero"`

	// availabilityGates are additional conditions that the Cluster needs to be Available.
	// +optional
	// +listType=map
	// +listMapKey=conditionType
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	AvailabilityGates []ClusterAvailabilityGate `json:"availabilityGates,omitempty"`
}

// ClusterAvailabilityGate is an additional condition that a Cluster needs to be Available.
type ClusterAvailabilityGate struct {
	// conditionType is the type of a condition in the Cluster's status.conditions. If the condition is missing, the
	// Cluster is not available.
	// +required
	// +kubebuilder:validation:Pattern=`^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$`
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=316
	ConditionType string `json:"conditionType,omitempty"`

	// polarity is Positive if True is the desired status and Negative if False is. Defaults to Positive.
	// +optional
	Polarity ConditionPolarity `json:"polarity,omitempty"`
}

// ClusterNetwork defines the networks inside a cluster.
//
// +kubebuilder:validation:MinProperties=1
type ClusterNetwork struct {
	// apiServerPort is the TCP port that API servers bind on their machines. Defaults to 6443.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	APIServerPort int32 `json:"apiServerPort,omitempty"`

	// services are the networks for the IP addresses of Services.
	// +optional
	Services NetworkRanges `json:"services,omitempty,omitzero"`

	// pods are the networks for the IP addresses of pods.
	// +optional
	Pods NetworkRanges `json:"pods,omitempty,omitzero"`

	// serviceDomain is the DNS domain of Services. Defaults to cluster.local.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	ServiceDomain string `json:"serviceDomain,omitempty"`
}

// NetworkRanges are networks in CIDR notation.
type NetworkRanges struct {
	// cidrBlocks are networks such as 10.244.0.0/16 or fd00::/64: either one network or one of each IP family.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=43
	// +kubebuilder:validation:items:XValidation:rule="isCIDR(self)",message="not a network in CIDR notation: write it like 10.244.0.0/16 or fd00:10:244::/56"
	CIDRBlocks []string `json:"cidrBlocks,omitempty"`
}

// ClusterStatus is the observed state of a Cluster.
//
// +kubebuilder:validation:MinProperties=1
type ClusterStatus struct {
	// conditions are the current conditions of the Cluster: Available and the conditions that it summarizes.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=64
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization ClusterInitializationStatus `json:"initialization,omitempty,omitzero"`

	// controlPlane is the number of control-plane machines by state.
	// +optional
	ControlPlane *ClusterControlPlaneStatus `json:"controlPlane,omitempty"`

	// workers is the number of worker machines by state.
	// +optional
	Workers *WorkersStatus `json:"workers,omitempty"`

	// failureDomains are the failure domains for machines, as reported by the infrastructure provider.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	FailureDomains []FailureDomain `json:"failureDomains,omitempty"`

	// phase summarizes the progress of the Cluster for users.
	// +optional
	// +kubebuilder:validation:Enum=Pending;Provisioning;Provisioned;Deleting;Failed;Unknown
	Phase string `json:"phase,omitempty"`

	// observedGeneration is the metadata.generation that the controller last observed.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *ClusterDeprecatedStatus `json:"deprecated,omitempty"`
}

// ClusterInitializationStatus reports the steps that other controllers wait for.
//
// +kubebuilder:validation:MinProperties=1
type ClusterInitializationStatus struct {
	// infrastructureProvisioned is true once the infrastructure object has reported that it is provisioned.
	// +optional
	InfrastructureProvisioned *bool `json:"infrastructureProvisioned,omitempty"`

	// controlPlaneInitialized is true once the API server has answered for the first time.
	// +optional
	ControlPlaneInitialized *bool `json:"controlPlaneInitialized,omitempty"`
}

// ClusterControlPlaneStatus is the number of control-plane machines by state.
type ClusterControlPlaneStatus struct {
	// desiredReplicas is the number of desired machines.
	// +optional
	DesiredReplicas *int32 `json:"desiredReplicas,omitempty"`

	// replicas is the number of existing machines.
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// upToDateReplicas is the number of machines that match the current spec.
	// +optional
	UpToDateReplicas *int32 `json:"upToDateReplicas,omitempty"`

	// readyReplicas is the number of Ready machines.
	// +optional
	ReadyReplicas *int32 `json:"readyReplicas,omitempty"`

	// availableReplicas is the number of Available machines.
	// +optional
	AvailableReplicas *int32 `json:"availableReplicas,omitempty"`

	// versions is the number of machines of each Kubernetes version, lowest version first.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	Versions []StatusVersion `json:"versions,omitempty"`

	// upgradePlan lists the remaining versions in the upgrade of a managed topology, next version first. No controller
	// sets it.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	UpgradePlan []StatusUpgradePlanVersion `json:"upgradePlan,omitempty"`
}

// WorkersStatus is the number of worker machines by state.
type WorkersStatus struct {
	// desiredReplicas is the number of desired machines.
	// +optional
	DesiredReplicas *int32 `json:"desiredReplicas,omitempty"`

	// replicas is the number of existing machines.
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// upToDateReplicas is the number of machines that match the current spec.
	// +optional
	UpToDateReplicas *int32 `json:"upToDateReplicas,omitempty"`

	// readyReplicas is the number of Ready machines.
	// +optional
	ReadyReplicas *int32 `json:"readyReplicas,omitempty"`

	// availableReplicas is the number of Available machines.
	// +optional
	AvailableReplicas *int32 `json:"availableReplicas,omitempty"`

	// versions is the number of machines of each Kubernetes version, lowest version first.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	Versions []StatusVersion `json:"versions,omitempty"`

	// upgradePlan lists the remaining versions in the upgrade of a managed topology, next version first. No controller
	// sets it.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	UpgradePlan []StatusUpgradePlanVersion `json:"upgradePlan,omitempty"`
}

// ClusterDeprecatedStatus holds status fields of earlier API versions.
type ClusterDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *ClusterV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// ClusterV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type ClusterV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions Conditions `json:"conditions,omitempty"`

	// failureReason is a CamelCase reason for a terminal failure.
	// +optional
	FailureReason *string `json:"failureReason,omitempty"`

	// failureMessage describes a terminal failure.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=10240
	FailureMessage *string `json:"failureMessage,omitempty"`
}
