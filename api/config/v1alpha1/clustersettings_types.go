// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// ClusterSettings gives Clusters of its namespace their network, add-ons, registries and other settings. An annotation with the same purpose
// overrides a field. With a built-in class of version 2, or with resetOnRemoval, a setting returns to its default when you remove its field or
// the object, or when the object no longer selects the Cluster. Other Clusters keep the last value.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=clustersettings,singular=clustersettings,scope=Namespaced,categories=cluster-api
// +kubebuilder:subresource:status
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io=","clusterctl.cluster.x-k8s.io/move="}
// +kubebuilder:printcolumn:name="Clusters",type="integer",JSONPath=".status.clusters",description="Number of selected Clusters"
// +kubebuilder:printcolumn:name="State",type="string",JSONPath=`.status.conditions[?(@.type=="SettingsApplied")].reason`,description="Progress of the last change"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the object was created"
type ClusterSettings struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec selects the Clusters, and has their settings.
	// +required
	Spec ClusterSettingsSpec `json:"spec"`

	// status reports the progress of the last change.
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status ClusterSettingsStatus `json:"status,omitempty,omitzero"`
}

// ClusterSettingsList is a list of ClusterSettings.
//
// +kubebuilder:object:root=true
type ClusterSettingsList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the ClusterSettings.
	Items []ClusterSettings `json:"items"`
}

// ClusterSettingsSpec selects the Clusters that match all of clusterName, className and clusterSelector, and has their settings.
//
// +kubebuilder:validation:XValidation:rule="has(self.clusterName) || has(self.className) || has(self.clusterSelector)",message="the settings name no Clusters: set clusterName, className, or clusterSelector, which selects all if it is {}"
// +kubebuilder:validation:XValidation:rule="!has(self.loadBalancer) || has(self.loadBalancer.nodeAddresses) && !has(self.loadBalancer.addresses) && !has(self.loadBalancer.subnet) || has(self.clusterName)",message="two Clusters cannot share the addresses in loadBalancer: set clusterName"
type ClusterSettingsSpec struct {
	// clusterName selects one Cluster.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	ClusterName string `json:"clusterName,omitempty"`

	// className selects the Clusters of a ClusterClass.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	ClassName string `json:"className,omitempty"`

	// clusterSelector selects Clusters by their labels; all of them if it is empty.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn'] ? has(e.values) && e.values.size() > 0 : e.operator in ['Exists', 'DoesNotExist'] && (!has(e.values) || e.values.size() == 0))",message="one of clusterSelector.matchExpressions is not valid: use the operator In or NotIn with values, or Exists or DoesNotExist without"
	// +kubebuilder:validation:XValidation:rule="(!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue() && !format.labelValue().validate(self.matchLabels[k]).hasValue())) && (!has(self.matchExpressions) || self.matchExpressions.all(e, !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values) || e.values.all(v, !format.labelValue().validate(v).hasValue()))))",message="clusterSelector asks for a label that cannot be: write each key as a name or prefix/name, and key and value each as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit"
	ClusterSelector *metav1.LabelSelector `json:"clusterSelector,omitempty"`

	// priority decides between objects that give a Cluster different values for a field: the highest applies, and equal ones are a conflict.
	// It is 0 by default.
	// +optional
	Priority *int32 `json:"priority,omitempty"`

	// resetOnRemoval returns a setting to its default when this object no longer gives it. Clusters of the built-in classes of version 2
	// always do that.
	// +optional
	ResetOnRemoval *bool `json:"resetOnRemoval,omitempty"`

	// rollout spreads a change over the running Clusters. New Clusters get the settings at once.
	// +optional
	Rollout Rollout `json:"rollout,omitempty,omitzero"`

	// network is the network of Pods.
	// +optional
	Network Network `json:"network,omitempty,omitzero"`

	// addons are the add-ons that Slipway installs on containers and hosts. One that leaves the list is removed.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=3
	// +kubebuilder:validation:items:Enum=storage;load-balancer;metrics
	Addons *[]string `json:"addons,omitempty"`

	// loadBalancer has the addresses of the add-on load-balancer on hosts.
	// +optional
	LoadBalancer LoadBalancer `json:"loadBalancer,omitempty,omitzero"`

	// registries are the mirrors, authorities and credentials with which nodes pull images.
	// +optional
	Registries Registries `json:"registries,omitempty,omitzero"`

	// safeDefaults encrypts Secrets and hardens the nodes. It takes effect only before the first Machine. The built-in classes
	// and slipway create cluster switch it on by an annotation, which takes precedence.
	// +optional
	SafeDefaults *bool `json:"safeDefaults,omitempty"`

	// runPodsWithoutWorkers lets Pods run on the control plane while the Cluster has no workers.
	// +optional
	RunPodsWithoutWorkers *bool `json:"runPodsWithoutWorkers,omitempty"`

	// volumes overrides the same fields of a VolumePolicy, and needs none.
	// +optional
	Volumes Volumes `json:"volumes,omitempty,omitzero"`

	// drains is about the drains before updates in place, reboots and maintenance.
	// +optional
	Drains Drains `json:"drains,omitempty,omitzero"`

	// updateStrategy is the way in which a change reaches the Machines of the control plane and of all MachineDeployments.
	// +optional
	// +kubebuilder:validation:Enum=Replace;InPlaceIfPossible;InPlaceOnly
	UpdateStrategy string `json:"updateStrategy,omitempty"`

	// behavior ClusterAPI creates control planes one by one, refuses a version during the hooks of an upgrade and an edit that does not fit
	// the class, and updates in place if a runtime extension offers that.
	// +optional
	// +kubebuilder:validation:Enum=Slipway;ClusterAPI
	Behavior string `json:"behavior,omitempty"`
}

// Rollout limits the Clusters that change at the same time.
type Rollout struct {
	// maxChangingClusters is the number of Clusters in a wave, such as 10 or 5%; one by default. The next wave begins when these are healthy.
	// +optional
	MaxChangingClusters *intstr.IntOrString `json:"maxChangingClusters,omitempty"`

	// changeFirst selects by labels the Clusters that change before all others, such as stage=canary.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	ChangeFirst string `json:"changeFirst,omitempty"`

	// minHealthySeconds is the time for which the Clusters of a wave must stay healthy before the next wave begins; at most 30 days.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=2592000
	MinHealthySeconds int32 `json:"minHealthySeconds,omitempty"`
}

// Network is the network of Pods.
type Network struct {
	// provider is Default for Slipway's Pod network, or None if you install one. It cannot change in a running Cluster.
	// +optional
	// +kubebuilder:validation:Enum=Default;None
	Provider string `json:"provider,omitempty"`

	// policies makes Slipway's Pod network enforce NetworkPolicies.
	// +optional
	Policies *bool `json:"policies,omitempty"`

	// encrypt sends all traffic between Pods of different nodes through WireGuard, which the nodes' kernels must have. A running Cluster
	// can switch it on. The built-in class for hosts does that for an endpoint of the type Name.
	// +optional
	Encrypt *bool `json:"encrypt,omitempty"`

	// closeInternalPorts admits only the cluster's nodes to etcd, the kubelets and the tunnel on Hosts, with or without a firewall there.
	// The built-in class for hosts switches it on.
	// +optional
	CloseInternalPorts *bool `json:"closeInternalPorts,omitempty"`
}

// LoadBalancer has the addresses for Services of type LoadBalancer.
//
// +kubebuilder:validation:XValidation:rule="!has(self.nodeAddresses) || !self.nodeAddresses || !has(self.addresses)",message="Services get either addresses or nodeAddresses: remove one"
type LoadBalancer struct {
	// nodeAddresses serves each Service on the addresses of the nodes themselves, so two Services cannot have the same port. It has no
	// effect on a Cluster with addresses. The built-in class for hosts switches it on for an endpoint of the type Name.
	// +optional
	NodeAddresses *bool `json:"nodeAddresses,omitempty"`

	// addresses are free IPv4 addresses of the hosts' network, each like 10.0.0.200-10.0.0.220, 10.0.0.192/28 or 10.0.0.200.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=31
	// +kubebuilder:validation:items:Pattern=`^[0-9]{1,3}([.][0-9]{1,3}){3}(/[0-9]{1,2}|-[0-9]{1,3}([.][0-9]{1,3}){3})?$`
	Addresses []string `json:"addresses,omitempty"`

	// subnet contains the addresses, such as 10.0.0.0/24. Set it if the hosts are in several subnets, so that only Nodes in it announce them.
	// +optional
	// +kubebuilder:validation:MaxLength=18
	// +kubebuilder:validation:Pattern=`^[0-9]{1,3}([.][0-9]{1,3}){3}/[0-9]{1,2}$`
	Subnet string `json:"subnet,omitempty"`
}

// Registries refers to settings that can contain passwords.
type Registries struct {
	// secretName names a Secret with the key registries.yaml. An empty name removes the settings from the nodes.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[-.a-z0-9]*$`
	SecretName *string `json:"secretName,omitempty"`
}

// Volumes allows rollouts to move local volumes.
type Volumes struct {
	// moveWithRollouts takes volumes along in replacements, scale-downs and rotations.
	// +optional
	MoveWithRollouts *bool `json:"moveWithRollouts,omitempty"`

	// allowOutage also stops Pods whose PodDisruptionBudget can never allow that.
	// +optional
	AllowOutage *bool `json:"allowOutage,omitempty"`
}

// Drains is about the drains after which the Node returns.
type Drains struct {
	// allowOutage also stops Pods whose PodDisruptionBudget would never let the drain end. If no other Node takes them, they are down until
	// their Node returns. The drain before the deletion of a Machine keeps all budgets.
	// +optional
	AllowOutage *bool `json:"allowOutage,omitempty"`
}

// ClusterSettingsStatus reports the progress of the last change.
type ClusterSettingsStatus struct {
	// conditions are SettingsApplied and Reconciling.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// observedGeneration is the generation that the status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// clusters is the number of selected Clusters.
	// +optional
	Clusters *int32 `json:"clusters,omitempty"`
}

// GetConditions returns the conditions.
func (s *ClusterSettings) GetConditions() []metav1.Condition { return s.Status.Conditions }

// SetConditions replaces the conditions.
func (s *ClusterSettings) SetConditions(conditions []metav1.Condition) {
	s.Status.Conditions = conditions
}
