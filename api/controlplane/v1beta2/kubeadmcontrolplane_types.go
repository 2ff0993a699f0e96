// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// KubeadmControlPlaneRolloutStrategyType selects how outdated control-plane machines are replaced.
//
// +kubebuilder:validation:Enum=RollingUpdate
type KubeadmControlPlaneRolloutStrategyType string

// RollingUpdateStrategyType replaces outdated machines one at a time.
const RollingUpdateStrategyType KubeadmControlPlaneRolloutStrategyType = "RollingUpdate"

// KubeadmControlPlane is the control plane of a cluster. kubeadm sets it up on dedicated machines.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=kubeadmcontrolplanes,shortName=kcp,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.selector
// +kubebuilder:metadata:labels={"cluster.x-k8s.io/v1beta2=v1beta2","cluster.x-k8s.io/provider=control-plane-kubeadm","clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".metadata.labels['cluster\\.x-k8s\\.io/cluster-name']",description="Cluster of this control plane"
// +kubebuilder:printcolumn:name="Available",type="string",JSONPath=`.status.conditions[?(@.type=="Available")].status`,description="Whether the control plane does its work"
// +kubebuilder:printcolumn:name="Desired",type=integer,JSONPath=".spec.replicas",description="Machines asked for"
// +kubebuilder:printcolumn:name="Current",type="integer",JSONPath=".status.replicas",description="Machines that exist"
// +kubebuilder:printcolumn:name="Ready",type="integer",JSONPath=".status.readyReplicas",description="Machines that are ready"
// +kubebuilder:printcolumn:name="Available",type=integer,JSONPath=".status.availableReplicas",description="Machines that are available"
// +kubebuilder:printcolumn:name="Up-to-date",type=integer,JSONPath=".status.upToDateReplicas",description="Machines that match their specification"
// +kubebuilder:printcolumn:name="Paused",type="string",JSONPath=".status.conditions[?(@.type==\"Paused\")].status",description="Whether controllers leave the control plane alone",priority=10
// +kubebuilder:printcolumn:name="Initialized",type=boolean,JSONPath=".status.initialization.controlPlaneInitialized",description="Whether the API server has answered once"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the KubeadmControlPlane was created"
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=".spec.version",description="Kubernetes version asked for"
// +kubebuilder:validation:XValidation:rule="self.spec.version == oldSelf.spec.version || !self.?status.?version.hasValue() || !isSemver(self.spec.version, true) || !isSemver(self.status.version, true) || semver(self.spec.version, true).compareTo(semver(self.status.version, true)) >= 0",message="a control plane cannot go back to an older version than its Machines run: set version to that in status.version, or to a newer one",fieldPath=".spec.version"
// +kubebuilder:validation:XValidation:rule="self.spec.version == oldSelf.spec.version || !self.?status.?version.hasValue() || !isSemver(self.spec.version, true) || !isSemver(self.status.version, true) || (semver(self.spec.version, true).major() == semver(self.status.version, true).major() && semver(self.spec.version, true).minor() <= semver(self.status.version, true).minor() + 1)",message="a control plane can be upgraded by one minor version at a time, counted from status.version: upgrade to the next minor version first",fieldPath=".spec.version"
type KubeadmControlPlane struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the control plane.
	// +required
	Spec KubeadmControlPlaneSpec `json:"spec,omitempty,omitzero"`

	// status is the observed state of the control plane.
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status KubeadmControlPlaneStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the object without copying them.
func (c *KubeadmControlPlane) GetConditions() []metav1.Condition { return c.Status.Conditions }

// SetConditions replaces the conditions of the object.
func (c *KubeadmControlPlane) SetConditions(conditions []metav1.Condition) {
	c.Status.Conditions = conditions
}

// KubeadmControlPlaneList is a list of KubeadmControlPlanes.
//
// +kubebuilder:object:root=true
type KubeadmControlPlaneList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the KubeadmControlPlanes.
	Items []KubeadmControlPlane `json:"items"`
}

// KubeadmControlPlaneSpec is the desired state of a control plane.
//
// +kubebuilder:validation:XValidation:rule="!has(self.replicas) || self.replicas % 2 == 1 || self.?kubeadmConfigSpec.?clusterConfiguration.?etcd.?external.hasValue()",message="replicas has to be odd when etcd runs on the control plane, because an even number adds no fault tolerance: use 1, 3, 5 or 7"
// +kubebuilder:validation:XValidation:rule="!self.?rollout.?strategy.?rollingUpdate.?maxSurge.hasValue() || (self.rollout.strategy.rollingUpdate.maxSurge != 0 && self.rollout.strategy.rollingUpdate.maxSurge != '0') || (has(self.replicas) && self.replicas >= 3)",message="with rollout.strategy.rollingUpdate.maxSurge 0 a machine is removed before the new one is there, which needs at least 3 replicas: raise replicas, or set maxSurge to 1"
// +kubebuilder:validation:XValidation:rule="self.?kubeadmConfigSpec.?clusterConfiguration.?etcd.?external.hasValue() == oldSelf.?kubeadmConfigSpec.?clusterConfiguration.?etcd.?external.hasValue()",message="etcd cannot be moved between the machines of the control plane and elsewhere: restore the previous value of kubeadmConfigSpec.clusterConfiguration.etcd"
// +kubebuilder:validation:XValidation:rule=`(has(self.kubeadmConfigSpec) && has(self.kubeadmConfigSpec.clusterConfiguration) && has(self.kubeadmConfigSpec.clusterConfiguration.certificatesDir) ? self.kubeadmConfigSpec.clusterConfiguration.certificatesDir : "") == (has(oldSelf.kubeadmConfigSpec) && has(oldSelf.kubeadmConfigSpec.clusterConfiguration) && has(oldSelf.kubeadmConfigSpec.clusterConfiguration.certificatesDir) ? oldSelf.kubeadmConfigSpec.clusterConfiguration.certificatesDir : "")`,message="kubeadmConfigSpec.clusterConfiguration.certificatesDir cannot be changed once machines may have been made with it: restore the previous value, or create another cluster"
// +kubebuilder:validation:XValidation:rule="self.?kubeadmConfigSpec.?clusterConfiguration.?caCertificateValidityPeriodDays == oldSelf.?kubeadmConfigSpec.?clusterConfiguration.?caCertificateValidityPeriodDays",message="kubeadmConfigSpec.clusterConfiguration.caCertificateValidityPeriodDays cannot be changed once machines may have been made with it: restore the previous value, or create another cluster"
// +kubebuilder:validation:XValidation:rule=`(has(self.kubeadmConfigSpec) && has(self.kubeadmConfigSpec.clusterConfiguration) && has(self.kubeadmConfigSpec.clusterConfiguration.controlPlaneEndpoint) ? self.kubeadmConfigSpec.clusterConfiguration.controlPlaneEndpoint : "") == (has(oldSelf.kubeadmConfigSpec) && has(oldSelf.kubeadmConfigSpec.clusterConfiguration) && has(oldSelf.kubeadmConfigSpec.clusterConfiguration.controlPlaneEndpoint) ? oldSelf.kubeadmConfigSpec.clusterConfiguration.controlPlaneEndpoint : "")`,message="kubeadmConfigSpec.clusterConfiguration.controlPlaneEndpoint cannot be changed once machines may have been made with it: restore the previous value, or create another cluster"
// +kubebuilder:validation:XValidation:rule="self.?rollout.?before.?certificatesExpiryDays.orValue(0) < self.?kubeadmConfigSpec.?clusterConfiguration.?certificateValidityPeriodDays.orValue(365) || (oldSelf.hasValue() && oldSelf.?rollout.?before.?certificatesExpiryDays.orValue(0) == self.?rollout.?before.?certificatesExpiryDays.orValue(0) && oldSelf.?kubeadmConfigSpec.?clusterConfiguration.?certificateValidityPeriodDays.orValue(365) == self.?kubeadmConfigSpec.?clusterConfiguration.?certificateValidityPeriodDays.orValue(365))",optionalOldSelf=true,message="with rollout.before.certificatesExpiryDays not below kubeadmConfigSpec.clusterConfiguration.certificateValidityPeriodDays (365 when absent) every new machine would be due for replacement at once: lower the first or raise the second"
// +kubebuilder:validation:XValidation:rule="!has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.certificatesDir) || !self.kubeadmConfigSpec.clusterConfiguration.certificatesDir.matches('^[a-z.][^{$]*/[^{$]*$') || (oldSelf.hasValue() && has(oldSelf.value().kubeadmConfigSpec) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration.certificatesDir) && oldSelf.value().kubeadmConfigSpec.clusterConfiguration.certificatesDir == self.kubeadmConfigSpec.clusterConfiguration.certificatesDir)",optionalOldSelf=true,message="not an absolute path: write it from / on",fieldPath=".kubeadmConfigSpec.clusterConfiguration.certificatesDir"
// +kubebuilder:validation:XValidation:rule="!has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.etcd) || !has(self.kubeadmConfigSpec.clusterConfiguration.etcd.local) || !has(self.kubeadmConfigSpec.clusterConfiguration.etcd.local.dataDir) || !self.kubeadmConfigSpec.clusterConfiguration.etcd.local.dataDir.matches('^[a-z.][^{$]*/[^{$]*$') || (oldSelf.hasValue() && has(oldSelf.value().kubeadmConfigSpec) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration.etcd) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration.etcd.local) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration.etcd.local.dataDir) && oldSelf.value().kubeadmConfigSpec.clusterConfiguration.etcd.local.dataDir == self.kubeadmConfigSpec.clusterConfiguration.etcd.local.dataDir)",optionalOldSelf=true,message="not an absolute path: write it from / on",fieldPath=".kubeadmConfigSpec.clusterConfiguration.etcd.local.dataDir"
// +kubebuilder:validation:XValidation:rule="!has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.apiServer) || !has(self.kubeadmConfigSpec.clusterConfiguration.apiServer.certSANs) || self.kubeadmConfigSpec.clusterConfiguration.apiServer.certSANs.all(n, n.contains('{') || !(n.contains('://') || n.startsWith('[') || n.matches('^[^:]+:[0-9]+$'))) || (oldSelf.hasValue() && has(oldSelf.value().kubeadmConfigSpec) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration.apiServer) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration.apiServer.certSANs) && oldSelf.value().kubeadmConfigSpec.clusterConfiguration.apiServer.certSANs == self.kubeadmConfigSpec.clusterConfiguration.apiServer.certSANs)",optionalOldSelf=true,message="a name in a certificate has neither a scheme nor a port: write the DNS name or the IP address alone",fieldPath=".kubeadmConfigSpec.clusterConfiguration.apiServer.certSANs"
// +kubebuilder:validation:XValidation:rule="!has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.featureGates) || self.kubeadmConfigSpec.clusterConfiguration.featureGates.all(g, !g.matches('[a-z]') || g == 'RootlessControlPlane' || !self.version.matches('^v?1[.]3[567][.]') || (g in ['NodeLocalCRISocket', 'PublicKeysECDSA'] && self.version.matches('^v?1[.]3[56][.]')) || (g == 'ControlPlaneKubeletLocalMode' && self.version.matches('^v?1[.]35[.]'))) || (oldSelf.hasValue() && has(oldSelf.value().kubeadmConfigSpec) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration) && has(oldSelf.value().kubeadmConfigSpec.clusterConfiguration.featureGates) && oldSelf.value().kubeadmConfigSpec.clusterConfiguration.featureGates == self.kubeadmConfigSpec.clusterConfiguration.featureGates)",optionalOldSelf=true,message="one is not a feature gate of kubeadm in this version: remove it, or set gates of other components in their extraArgs",fieldPath=".kubeadmConfigSpec.clusterConfiguration.featureGates"
// +kubebuilder:validation:XValidation:rule="!has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.initConfiguration) || !has(self.kubeadmConfigSpec.initConfiguration.localAPIEndpoint) || !has(self.kubeadmConfigSpec.initConfiguration.localAPIEndpoint.advertiseAddress) || !self.kubeadmConfigSpec.initConfiguration.localAPIEndpoint.advertiseAddress.matches('^[a-z0-9.-]*[a-z][a-z0-9-]*[.][a-z0-9.-]+$') || (oldSelf.hasValue() && has(oldSelf.value().kubeadmConfigSpec) && has(oldSelf.value().kubeadmConfigSpec.initConfiguration) && has(oldSelf.value().kubeadmConfigSpec.initConfiguration.localAPIEndpoint) && has(oldSelf.value().kubeadmConfigSpec.initConfiguration.localAPIEndpoint.advertiseAddress) && oldSelf.value().kubeadmConfigSpec.initConfiguration.localAPIEndpoint.advertiseAddress == self.kubeadmConfigSpec.initConfiguration.localAPIEndpoint.advertiseAddress)",optionalOldSelf=true,message="not an IP address: give an address of the machine, or remove the field to have kubeadm detect it",fieldPath=".kubeadmConfigSpec.initConfiguration.localAPIEndpoint.advertiseAddress"
// +kubebuilder:validation:XValidation:rule="!has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.joinConfiguration) || !has(self.kubeadmConfigSpec.joinConfiguration.controlPlane) || !has(self.kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint) || !has(self.kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint.advertiseAddress) || !self.kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint.advertiseAddress.matches('^[a-z0-9.-]*[a-z][a-z0-9-]*[.][a-z0-9.-]+$') || (oldSelf.hasValue() && has(oldSelf.value().kubeadmConfigSpec) && has(oldSelf.value().kubeadmConfigSpec.joinConfiguration) && has(oldSelf.value().kubeadmConfigSpec.joinConfiguration.controlPlane) && has(oldSelf.value().kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint) && has(oldSelf.value().kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint.advertiseAddress) && oldSelf.value().kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint.advertiseAddress == self.kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint.advertiseAddress)",optionalOldSelf=true,message="not an IP address: give an address of the machine, or remove the field to have kubeadm detect it",fieldPath=".kubeadmConfigSpec.joinConfiguration.controlPlane.localAPIEndpoint.advertiseAddress"
type KubeadmControlPlaneSpec struct {
	// replicas is the desired number of machines, at most 9. It must be odd if etcd runs on the machines. Defaults to 1
	// when the object is created without a value.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self > 0",message="a control plane needs at least one machine: set replicas to 1 or more, or delete the Cluster"
	// +kubebuilder:validation:XValidation:rule="self <= 9",message="a control plane has at most 9 machines: each one more slows down every write to etcd; set replicas to 3, 5, 7 or 9"
	Replicas *int32 `json:"replicas,omitempty"`

	// version is the Kubernetes version, for example v1.37.1. It can be at most one minor version above the running
	// version (see status.version) and never below it. You can revert a version that no Machine runs yet.
	// The v is optional.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.startsWith('v') ? isSemver(self.substring(1)) : isSemver(self)",message="not a version of Kubernetes: write all three numbers, such as v1.37.1"
	Version string `json:"version,omitempty"`

	// machineTemplate is the template for the machines.
	// +required
	MachineTemplate KubeadmControlPlaneMachineTemplate `json:"machineTemplate,omitempty,omitzero"`

	// kubeadmConfigSpec configures kubeadm on the machines.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self.?clusterConfiguration.?certificateValidityPeriodDays.orValue(0) <= self.?clusterConfiguration.?caCertificateValidityPeriodDays.orValue(3650)",message="no certificate outlives the CA that signs it: lower clusterConfiguration.certificateValidityPeriodDays to at most caCertificateValidityPeriodDays, which is 3650 when absent"
	// +kubebuilder:validation:XValidation:rule="self.?initConfiguration.?timeouts.?controlPlaneComponentHealthCheckSeconds == self.?joinConfiguration.?timeouts.?controlPlaneComponentHealthCheckSeconds",message="all machines of a control plane wait equally long: give timeouts.controlPlaneComponentHealthCheckSeconds the same value in initConfiguration and joinConfiguration, or leave it out of both"
	// +kubebuilder:validation:XValidation:rule="!has(self.clusterConfiguration) || !has(self.clusterConfiguration.dns) || !has(self.clusterConfiguration.dns.imageTag) || isSemver(self.clusterConfiguration.dns.imageTag.replace('_', '+'), true)",message="clusterConfiguration.dns.imageTag must be a version of CoreDNS, so that the upgrade path can be checked: write it like v1.14.2"
	KubeadmConfigSpec bootstrapv1.KubeadmConfigSpec `json:"kubeadmConfigSpec,omitempty,omitzero"`

	// rollout defines when and how machines are replaced.
	// +optional
	// +kubebuilder:default={strategy: {type: "RollingUpdate", rollingUpdate: {maxSurge: 1}}}
	Rollout KubeadmControlPlaneRolloutSpec `json:"rollout,omitempty,omitzero"`

	// remediation limits the replacement of unhealthy machines.
	// +optional
	Remediation KubeadmControlPlaneRemediationSpec `json:"remediation,omitempty,omitzero"`

	// machineNaming defines the names of new Machines.
	// +optional
	MachineNaming MachineNamingSpec `json:"machineNaming,omitempty,omitzero"`
}

// KubeadmControlPlaneMachineTemplate is the template for the machines of a control plane.
type KubeadmControlPlaneMachineTemplate struct {
	// ObjectMeta is the metadata of new Machines.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.labels) || self.labels.all(k, !format.labelValue().validate(self.labels[k]).hasValue())",message="the value of one of the labels is not valid: write it as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit, or leave it empty"
	ObjectMeta clusterv1.ObjectMeta `json:"metadata,omitempty,omitzero"`

	// spec is the spec of new Machines.
	// +required
	Spec KubeadmControlPlaneMachineTemplateSpec `json:"spec,omitempty,omitzero"`
}

// KubeadmControlPlaneMachineTemplateSpec has the fields of a Machine's spec that you can set for a control plane.
type KubeadmControlPlaneMachineTemplateSpec struct {
	// infrastructureRef refers to the infrastructure provider's template.
	// +required
	InfrastructureRef clusterv1.ContractVersionedObjectReference `json:"infrastructureRef,omitempty,omitzero"`

	// readinessGates are additional conditions that a Machine needs to be Ready.
	// +optional
	// +listType=map
	// +listMapKey=conditionType
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	ReadinessGates []clusterv1.MachineReadinessGate `json:"readinessGates,omitempty"`

	// deletion limits the steps of a Machine's deletion.
	// +optional
	Deletion KubeadmControlPlaneMachineTemplateDeletionSpec `json:"deletion,omitempty,omitzero"`

	// taints are the taints of the nodes.
	// +optional
	// +listType=map
	// +listMapKey=key
	// +listMapKey=effect
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:XValidation:rule="self.all(t, !format.qualifiedName().validate(t.key).hasValue())",message="the key of one of the taints is too long: use at most 253 characters before its '/' and 63 after it"
	Taints []clusterv1.MachineTaint `json:"taints,omitempty"`
}

// KubeadmControlPlaneMachineTemplateDeletionSpec limits the steps of a Machine's deletion.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneMachineTemplateDeletionSpec struct {
	// nodeDrainTimeoutSeconds limits the time for draining the node. Defaults to 0, no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeDrainTimeoutSeconds *int32 `json:"nodeDrainTimeoutSeconds,omitempty"`

	// nodeVolumeDetachTimeoutSeconds limits the wait until all volumes are detached from the node. Defaults to 0, no
	// limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeVolumeDetachTimeoutSeconds *int32 `json:"nodeVolumeDetachTimeoutSeconds,omitempty"`

	// nodeDeletionTimeoutSeconds limits the attempts to delete the Node object after the host is deleted. Defaults to
	// 10; 0 means no limit.
	// +optional
	// +kubebuilder:validation:Minimum=0
	NodeDeletionTimeoutSeconds *int32 `json:"nodeDeletionTimeoutSeconds,omitempty"`
}

// KubeadmControlPlaneRolloutSpec defines when and how machines are replaced.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneRolloutSpec struct {
	// before replaces machines ahead of an event.
	// +optional
	Before KubeadmControlPlaneRolloutBeforeSpec `json:"before,omitempty,omitzero"`

	// after is a time. Once it has passed, machines that were created earlier are replaced, even if they are up to
	// date.
	// +optional
	After metav1.Time `json:"after,omitempty,omitzero"`

	// strategy defines how outdated machines are replaced. Defaults to RollingUpdate with maxSurge 1.
	// +optional
	// +kubebuilder:default={type: "RollingUpdate", rollingUpdate: {maxSurge: 1}}
	Strategy KubeadmControlPlaneRolloutStrategy `json:"strategy,omitempty,omitzero"`
}

// KubeadmControlPlaneRolloutBeforeSpec replaces machines ahead of an event.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneRolloutBeforeSpec struct {
	// certificatesExpiryDays replaces a machine when its certificates expire in fewer days. At least 7.
	// +optional
	// +kubebuilder:validation:Minimum=7
	// +kubebuilder:validation:Maximum=1095
	CertificatesExpiryDays int32 `json:"certificatesExpiryDays,omitempty"`
}

// KubeadmControlPlaneRolloutStrategy defines how outdated machines are replaced.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneRolloutStrategy struct {
	// type is the type of the strategy.
	// +required
	// +kubebuilder:default="RollingUpdate"
	Type KubeadmControlPlaneRolloutStrategyType `json:"type,omitempty"`

	// rollingUpdate configures the strategy RollingUpdate.
	// +optional
	RollingUpdate KubeadmControlPlaneRolloutStrategyRollingUpdate `json:"rollingUpdate,omitempty,omitzero"`
}

// KubeadmControlPlaneRolloutStrategyRollingUpdate configures a rolling update.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneRolloutStrategyRollingUpdate struct {
	// maxSurge is the number of machines allowed above replicas. With 1, the default, the new machine is created first.
	// With 0, the old machine is deleted first; this requires at least three replicas.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self == 0 || self == 1 || self == '0' || self == '1'",message="maxSurge of a control plane is 0 or 1: etcd bears one change at a time"
	MaxSurge *intstr.IntOrString `json:"maxSurge,omitempty"`
}

// KubeadmControlPlaneRemediationSpec limits the replacement of unhealthy machines.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneRemediationSpec struct {
	// maxRetry is the maximum number of retries when a replacement is unhealthy too. No limit by default.
	// +optional
	MaxRetry *int32 `json:"maxRetry,omitempty"`

	// retryPeriodSeconds is the time between two retries. Defaults to 0.
	// +optional
	// +kubebuilder:validation:Minimum=0
	RetryPeriodSeconds *int32 `json:"retryPeriodSeconds,omitempty"`

	// minHealthyPeriodSeconds is the time that a replacement must be healthy. If it fails later, that counts as a new
	// failure and not as a retry. Defaults to 3600, one hour.
	// +optional
	// +kubebuilder:validation:Minimum=0
	MinHealthyPeriodSeconds *int32 `json:"minHealthyPeriodSeconds,omitempty"`
}

// MachineNamingSpec defines the names of Machines.
//
// +kubebuilder:validation:MinProperties=1
type MachineNamingSpec struct {
	// template is a Go template for the names of new Machines. It can use .cluster.name, .kubeadmControlPlane.name and
	// .random (five letters or digits). It must contain .random, which keeps names unique. A name longer than 63
	// characters is truncated before the random part. Defaults to `{{ .kubeadmControlPlane.name }}-{{ .random }}`.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.matches('[{][{]-? *[.]random *-?[}][}]')",message="every Machine needs a name of its own: use {{ .random }} in the template, such as {{ .kubeadmControlPlane.name }}-{{ .random }}"
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-z0-9]|[{][{][^{}]*[}][}])(([a-z0-9.-]|[{][{][^{}]*[}][}])*([a-z0-9]|[{][{][^{}]*[}][}]))?$')",message="the names made from the template would not be valid: outside of {{ }} use lower-case letters, digits, '-' and '.' only, with a letter, a digit or {{ }} first and last"
	Template string `json:"template,omitempty"`
}

// KubeadmControlPlaneStatus is the observed state of a control plane.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneStatus struct {
	// conditions are the current conditions of the control plane.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// initialization reports the steps that other controllers wait for. Its fields never change from true to false.
	// +optional
	Initialization KubeadmControlPlaneInitializationStatus `json:"initialization,omitempty,omitzero"`

	// selector is the label selector of the control plane's Machines in string form, for the scale subresource.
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
	Versions []clusterv1.StatusVersion `json:"versions,omitempty"`

	// version is the lowest Kubernetes version among the Machines that have a Node. It is not set while no Machine has
	// one. See versions for all versions.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Version string `json:"version,omitempty"`

	// observedGeneration is the metadata.generation that the controller last observed.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// lastRemediation describes the last replacement of an unhealthy Machine.
	// +optional
	LastRemediation LastRemediationStatus `json:"lastRemediation,omitempty,omitzero"`

	// deprecated holds status fields of earlier API versions. Clients of v1beta1 write them.
	// +optional
	Deprecated *KubeadmControlPlaneDeprecatedStatus `json:"deprecated,omitempty"`
}

// KubeadmControlPlaneInitializationStatus reports the steps that other controllers wait for.
//
// +kubebuilder:validation:MinProperties=1
type KubeadmControlPlaneInitializationStatus struct {
	// controlPlaneInitialized is true once the API server has answered for the first time.
	// +optional
	ControlPlaneInitialized *bool `json:"controlPlaneInitialized,omitempty"`
}

// LastRemediationStatus describes the last replacement of an unhealthy Machine.
type LastRemediationStatus struct {
	// machine is the name of the replaced Machine.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Machine string `json:"machine,omitempty"`

	// time is the time when the replacement started.
	// +required
	Time metav1.Time `json:"time,omitempty,omitzero"`

	// retryCount is the number of consecutive retries up to this replacement.
	// +required
	// +kubebuilder:validation:Minimum=0
	RetryCount *int32 `json:"retryCount,omitempty"`
}

// KubeadmControlPlaneDeprecatedStatus holds status fields of earlier API versions.
type KubeadmControlPlaneDeprecatedStatus struct {
	// v1beta1 holds the status fields of API version v1beta1.
	// +optional
	V1Beta1 *KubeadmControlPlaneV1Beta1DeprecatedStatus `json:"v1beta1,omitempty"`
}

// KubeadmControlPlaneV1Beta1DeprecatedStatus holds the status fields of API version v1beta1.
type KubeadmControlPlaneV1Beta1DeprecatedStatus struct {
	// conditions are the conditions in v1beta1 form.
	// +optional
	Conditions clusterv1.Conditions `json:"conditions,omitempty"`

	// failureReason is a CamelCase reason for a terminal failure.
	// +optional
	FailureReason string `json:"failureReason,omitempty"`

	// failureMessage describes a terminal failure.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=10240
	FailureMessage *string `json:"failureMessage,omitempty"`

	// updatedReplicas is the number of Machines that matched the spec.
	// +optional
	UpdatedReplicas int32 `json:"updatedReplicas"`

	// readyReplicas is the number of Machines that were ready as defined by v1beta1.
	// +optional
	ReadyReplicas int32 `json:"readyReplicas"`

	// unavailableReplicas is the number of Machines that were missing or unavailable as defined by v1beta1.
	// +optional
	UnavailableReplicas int32 `json:"unavailableReplicas"`
}
