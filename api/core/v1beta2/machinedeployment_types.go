// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// MachineDeploymentPhase summarizes the state of a MachineDeployment for users.
type MachineDeploymentPhase string

// The phases of a MachineDeployment.
const (
	MachineDeploymentPhaseScalingUp   MachineDeploymentPhase = "ScalingUp"
	MachineDeploymentPhaseScalingDown MachineDeploymentPhase = "ScalingDown"
	MachineDeploymentPhaseRunning     MachineDeploymentPhase = "Running"
	MachineDeploymentPhaseFailed      MachineDeploymentPhase = "Failed"
	MachineDeploymentPhaseUnknown     MachineDeploymentPhase = "Unknown"
)

// MachineDeploymentRolloutStrategyType selects how outdated Machines are replaced.
//
// +kubebuilder:validation:Enum=RollingUpdate;OnDelete
type MachineDeploymentRolloutStrategyType string

const (
	// RollingUpdateMachineDeploymentStrategyType replaces outdated Machines step by step.
	RollingUpdateMachineDeploymentStrategyType MachineDeploymentRolloutStrategyType = "RollingUpdate"

	// OnDeleteMachineDeploymentStrategyType replaces an outdated Machine when a user deletes it.
	OnDeleteMachineDeploymentStrategyType MachineDeploymentRolloutStrategyType = "OnDelete"
)

// MachineDeployment runs a number of Machines and replaces them when their template changes. It manages one MachineSet
// for each template in use.
//
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 63",message="the name of a MachineDeployment is used as the value of a label: choose one of at most 63 characters"
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=machinedeployments,shortName=md,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.selector
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=cluster-api","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".spec.clusterName",description="Cluster of this MachineDeployment"
// +kubebuilder:printcolumn:name="Available",type="string",JSONPath=".status.conditions[?(@.type==\"Available\")].status",description="Whether enough Machines are available"
// +kubebuilder:printcolumn:name="Desired",type=integer,JSONPath=".spec.replicas",description="Machines asked for"
// +kubebuilder:printcolumn:name="Current",type="integer",JSONPath=".status.replicas",description="Machines that exist"
// +kubebuilder:printcolumn:name="Ready",type="integer",JSONPath=".status.readyReplicas",description="Machines that are ready"
// +kubebuilder:printcolumn:name="Available",type=integer,JSONPath=".status.availableReplicas",description="Machines that are available"
// +kubebuilder:printcolumn:name="Up-to-date",type=integer,JSONPath=".status.upToDateReplicas",description="Machines that match their specification"
// +kubebuilder:printcolumn:name="Paused",type="string",JSONPath=".status.conditions[?(@.type==\"Paused\")].status",description="Whether controllers leave the MachineDeployment alone",priority=10
// +kubebuilder:printcolumn:name="Phase",type="string",JSONPath=".status.phase",description="What the MachineDeployment is doing"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the MachineDeployment was created"
// +kubebuilder:printcolumn:name="Version",type="string",JSONPath=".spec.template.spec.version",description="Kubernetes version asked for"
type MachineDeployment struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the MachineDeployment.
	// +required
	Spec MachineDeploymentSpec `json:"spec,omitempty,omitzero"`

	// status is the observed state of the MachineDeployment.
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status MachineDeploymentStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the object without copying them.
func (m *MachineDeployment) GetConditions() []metav1.Condition { return m.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (m *MachineDeployment) SetConditions(conditions []metav1.Condition) {
	m.Status.Conditions = conditions
}

// MachineDeploymentList is a list of MachineDeployments.
//
// +kubebuilder:object:root=true
type MachineDeploymentList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the MachineDeployments.
	Items []MachineDeployment `json:"items"`
}

// MachineDeploymentSpec is the desired state of a MachineDeployment.
//
// +kubebuilder:validation:XValidation:rule="self.template.spec.clusterName == self.clusterName",message="template.spec.clusterName has to be the same as clusterName"
// +kubebuilder:validation:XValidation:rule="!has(self.selector.matchLabels) || self.selector.matchLabels.all(k, k == 'cluster.x-k8s.io/cluster-name' ? self.selector.matchLabels[k] == self.clusterName : has(self.template.metadata) && has(self.template.metadata.labels) && k in self.template.metadata.labels && self.template.metadata.labels[k] == self.selector.matchLabels[k])",message="selector would not match the Machines: put every label of selector.matchLabels into template.metadata.labels, with the same value; only cluster.x-k8s.io/cluster-name, which is clusterName on every Machine, need not be there"
// +kubebuilder:validation:XValidation:rule="!has(self.selector.matchExpressions) || self.selector.matchExpressions.all(e, (e.operator in ['In', 'Exists']) == (e.key == 'cluster.x-k8s.io/cluster-name' ? !has(e.values) || e.values.size() == 0 || self.clusterName in e.values : has(self.template.metadata) && has(self.template.metadata.labels) && e.key in self.template.metadata.labels && (!has(e.values) || e.values.size() == 0 || self.template.metadata.labels[e.key] in e.values)))",message="selector would not match the Machines: correct template.metadata.labels, or the entry of selector.matchExpressions that they do not fit"
// +kubebuilder:validation:XValidation:rule="!has(self.template.spec.taints) || self.template.spec.taints.all(t, t.key != 'node-role.kubernetes.io/control-plane')",message="the taint node-role.kubernetes.io/control-plane is for machines of the control plane: take it out of template.spec.taints"
type MachineDeploymentSpec struct {
	// clusterName is the name of the Machines' Cluster, in the same namespace.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterName cannot be changed: delete the MachineDeployment and make one for the other Cluster"
	ClusterName string `json:"clusterName,omitempty"`

	// replicas is the desired number of Machines, at most 10000. Defaults to 1, or to the minimum in the autoscaler's
	// annotations.
	//
	// Omit the field from applied manifests if an autoscaler or `kubectl scale` sets it. The default applies only while
	// the object has no value, so applying a manifest without the field keeps the current number.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:XValidation:rule="self <= 10000",message="a MachineDeployment keeps at most 10000 Machines: set replicas to 10000 or less, and share more out among several"
	Replicas *int32 `json:"replicas,omitempty"`

	// rollout defines when and how Machines are replaced.
	// +optional
	// +kubebuilder:default={strategy: {type: "RollingUpdate", rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}
	Rollout MachineDeploymentRolloutSpec `json:"rollout,omitempty,omitzero"`

	// selector selects MachineSets and Machines by their labels. It must match the labels of the template. If it is
	// empty, the controller uses the labels that it sets itself, and only these can be added later.
	// +required
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn'] ? has(e.values) && e.values.size() > 0 : e.operator in ['Exists', 'DoesNotExist'] && (!has(e.values) || e.values.size() == 0))",message="one of selector.matchExpressions is not valid: use the operator In or NotIn with values, or Exists or DoesNotExist without"
	// +kubebuilder:validation:XValidation:rule="(!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue() && !format.labelValue().validate(self.matchLabels[k]).hasValue())) && (!has(self.matchExpressions) || self.matchExpressions.all(e, !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values) || e.values.all(v, !format.labelValue().validate(v).hasValue()))))",message="selector asks for a label that cannot be: write each key as a name or prefix/name, and key and value each as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf || (!has(oldSelf.matchLabels) || oldSelf.matchLabels.size() == 0) && !has(oldSelf.matchExpressions) && !has(self.matchExpressions) && has(self.matchLabels) && self.matchLabels.all(k, k in ['cluster.x-k8s.io/cluster-name', 'cluster.x-k8s.io/deployment-name']) || has(oldSelf.matchLabels) && oldSelf.matchLabels.all(k, has(self.matchLabels) && k in self.matchLabels || k in ['cluster.x-k8s.io/cluster-name', 'cluster.x-k8s.io/deployment-name']) && (!has(self.matchLabels) || self.matchLabels.all(k, k in oldSelf.matchLabels && self.matchLabels[k] == oldSelf.matchLabels[k])) && has(self.matchExpressions) == has(oldSelf.matchExpressions) && (!has(self.matchExpressions) || self.matchExpressions == oldSelf.matchExpressions)",message="selector cannot be changed: make another MachineDeployment with the selector you want, then delete this one"
	Selector metav1.LabelSelector `json:"selector,omitempty,omitzero"`

	// template is the template for new Machines.
	// +required
	Template MachineTemplateSpec `json:"template,omitempty,omitzero"`

	// machineNaming defines the names of new Machines.
	// +optional
	MachineNaming MachineNamingSpec `json:"machineNaming,omitempty,omitzero"`

	// remediation limits how many unhealthy Machines are replaced at the same time.
	// +optional
	Remediation MachineDeploymentRemediationSpec `json:"remediation,omitempty,omitzero"`

	// deletion defines the order in which Machines are deleted when there are too many.
	// +optional
	Deletion MachineDeploymentDeletionSpec `json:"deletion,omitempty,omitzero"`

	// paused suspends rollouts: the controller creates no MachineSet for a changed template and replaces no outdated
	// Machines. Scaling, in-place changes and deletion continue. To pause everything, use the annotation
	// cluster.x-k8s.io/paused.
	// +optional
	Paused *bool `json:"paused,omitempty"`
}

// MachineDeploymentRolloutSpec defines when and how Machines are replaced.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentRolloutSpec struct {
	// after is a time. Once it has passed, Machines that were created earlier are replaced, even if they are up to
	// date.
	// +optional
	After metav1.Time `json:"after,omitempty,omitzero"`

	// strategy defines how outdated Machines are replaced. Defaults to RollingUpdate with maxSurge 1 and maxUnavailable
	// 0.
	// +optional
	// +kubebuilder:default={type: "RollingUpdate", rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
	Strategy MachineDeploymentRolloutStrategy `json:"strategy,omitempty,omitzero"`
}

// MachineDeploymentRolloutStrategy defines how outdated Machines are replaced.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentRolloutStrategy struct {
	// type is RollingUpdate, which replaces Machines step by step, or OnDelete, which replaces a Machine when a user
	// deletes it.
	// +required
	// +kubebuilder:default="RollingUpdate"
	Type MachineDeploymentRolloutStrategyType `json:"type,omitempty"`

	// rollingUpdate configures the strategy RollingUpdate. It has no effect with OnDelete.
	// +optional
	RollingUpdate MachineDeploymentRolloutStrategyRollingUpdate `json:"rollingUpdate,omitempty,omitzero"`
}

// MachineDeploymentRolloutStrategyRollingUpdate configures a rolling update. The two fields must not both be 0.
//
// +kubebuilder:validation:XValidation:rule="!has(self.maxSurge) || !has(self.maxUnavailable) || !((self.maxSurge == 0 || self.maxSurge == '0%') && (self.maxUnavailable == 0 || self.maxUnavailable == '0%'))",message="with maxSurge and maxUnavailable both 0 no Machine could ever be replaced: raise one of them"
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentRolloutStrategyRollingUpdate struct {
	// maxUnavailable is the maximum number of unavailable Machines: a number, or a percentage of replicas, rounded
	// down. Defaults to 0.
	// +optional
	// +kubebuilder:default=0
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 0 : self.matches('^[0-9]+%$')",message="give maxUnavailable as a number that is not negative, or as a percentage such as 25%"
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? self <= 10000 : !self.matches('^0*[1-9][0-9]{3,}%$') || self.matches('^0*1000%$')",message="maxUnavailable is at most 10000, or 1000%: set it lower"
	MaxUnavailable *intstr.IntOrString `json:"maxUnavailable,omitempty"`

	// maxSurge is the maximum number of Machines above replicas: a number, or a percentage of replicas, rounded up.
	// Defaults to 1.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 0 : self.matches('^[0-9]+%$')",message="give maxSurge as a number that is not negative, or as a percentage such as 25%"
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? self <= 10000 : !self.matches('^0*[1-9][0-9]{3,}%$') || self.matches('^0*1000%$')",message="maxSurge is at most 10000, or 1000%: set it lower"
	MaxSurge *intstr.IntOrString `json:"maxSurge,omitempty"`
}

// MachineDeploymentRemediationSpec limits how many unhealthy Machines are replaced at the same time.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentRemediationSpec struct {
	// maxInFlight is the maximum number of unhealthy Machines that are replaced at the same time: a number, or a
	// percentage of replicas, rounded down but at least one. No limit by default.
	// +optional
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? self >= 0 : self.matches('^[0-9]+%$')",message="give maxInFlight as a number that is not negative, or as a percentage such as 25%"
	// +kubebuilder:validation:XValidation:rule="type(self) == int ? self <= 10000 : !self.matches('^0*[1-9][0-9]{3,}%$') || self.matches('^0*1000%$')",message="maxInFlight is at most 10000, or 1000%: set it lower"
	MaxInFlight *intstr.IntOrString `json:"maxInFlight,omitempty"`
}

// MachineDeploymentDeletionSpec defines the order in which Machines are deleted when there are too many.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentDeletionSpec struct {
	// order is the order among Machines with the same deletion priority. Defaults to Random.
	// +optional
	Order MachineSetDeletionOrder `json:"order,omitempty"`
}

// MachineDeploymentStatus is the observed state of a MachineDeployment.
//
// +kubebuilder:validation:MinProperties=1
type MachineDeploymentStatus struct {
	// conditions are the current conditions of the MachineDeployment.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// observedGeneration is the metadata.generation that the controller last observed.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// selector is spec.selector in string form, for the scale subresource.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=4096
	Selector string `json:"selector,omitempty"`

	// replicas is the number of existing Machines.
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// readyReplicas is the number of Ready Machines.
	// +optional
	ReadyReplicas *int32 `json:"readyReplicas,omitempty"`

	// availableReplicas is the number of Available Machines.
	// +optional
	AvailableReplicas *int32 `json:"availableReplicas,omitempty"`

	// upToDateReplicas is the number of Machines that match the current spec.
	// +optional
	UpToDateReplicas *int32 `json:"upToDateReplicas,omitempty"`

	// versions is the number of Machines of each Kubernetes version, lowest version first.
	// +optional
	// +listType=map
	// +listMapKey=version
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	Versions []StatusVersion `json:"versions,omitempty"`

	// phase summarizes the state of the MachineDeployment for users.
	// +optional
	// +kubebuilder:validation:Enum=ScalingUp;ScalingDown;Running;Failed;Unknown
	Phase string `json:"phase,omitempty"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *MachineDeploymentDeprecatedStatus `json:"deprecated,omitempty"`
}

// MachineDeploymentDeprecatedStatus holds status fields of earlier API versions.
type MachineDeploymentDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *MachineDeploymentV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// MachineDeploymentV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type MachineDeploymentV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions Conditions `json:"conditions,omitempty"`

	// updatedReplicas is the number of Machines created from the current template.
	// +optional
	UpdatedReplicas int32 `json:"updatedReplicas"`

	// readyReplicas is the number of Machines that were ready as defined by v1beta1.
	// +optional
	ReadyReplicas int32 `json:"readyReplicas"`

	// availableReplicas is the number of Machines that were available as defined by v1beta1.
	// +optional
	AvailableReplicas int32 `json:"availableReplicas"`

	// unavailableReplicas is the number of Machines that were missing or unavailable as defined by v1beta1.
	// +optional
	UnavailableReplicas int32 `json:"unavailableReplicas"`
}
