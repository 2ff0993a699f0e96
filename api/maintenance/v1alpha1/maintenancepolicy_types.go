// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// MaintenancePolicy limits the times at which planned replacements, updates and reboots of machines start. Repairs and scaling do not wait.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=maintenancepolicies,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io=","clusterctl.cluster.x-k8s.io/move="}
// +kubebuilder:printcolumn:name="Valid",type="string",JSONPath=`.status.conditions[?(@.type=="Valid")].status`,description="The policy can be evaluated"
// +kubebuilder:printcolumn:name="Clusters",type="integer",JSONPath=".status.clusters",description="Number of selected Clusters"
// +kubebuilder:printcolumn:name="Open",type="string",JSONPath=`.status.conditions[?(@.type=="Open")].status`,description="Planned work may start"
// +kubebuilder:printcolumn:name="Next opening",type="string",JSONPath=".status.nextOpening",description="Start of the next window"
// +kubebuilder:printcolumn:name="Patched",type="string",JSONPath=`.status.conditions[?(@.type=="Patched")].status`,description="No patch version is pending"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the policy was created"
type MaintenancePolicy struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec selects the Clusters, and states their windows and automatic work.
	// +required
	Spec MaintenancePolicySpec `json:"spec"`

	// status reports the next window and the pending patch versions.
	// +optional
	// +kubebuilder:default={observedGeneration: 0}
	Status MaintenancePolicyStatus `json:"status,omitempty,omitzero"`
}

// GetConditions returns the conditions of the status.
func (p *MaintenancePolicy) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the conditions of the status.
func (p *MaintenancePolicy) SetConditions(conditions []metav1.Condition) {
	p.Status.Conditions = conditions
}

// MaintenancePolicyList is a list of MaintenancePolicies.
//
// +kubebuilder:object:root=true
type MaintenancePolicyList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the MaintenancePolicies.
	Items []MaintenancePolicy `json:"items"`
}

// MaintenancePolicySpec selects Clusters, and states their windows and automatic work.
type MaintenancePolicySpec struct {
	// clusterSelector selects Clusters in the same namespace by their labels; all of them if it is empty. If several policies select
	// a Cluster, work starts only while all of them allow it.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn'] ? has(e.values) && e.values.size() > 0 : e.operator in ['Exists', 'DoesNotExist'] && (!has(e.values) || e.values.size() == 0))",message="one of clusterSelector.matchExpressions is not valid: use the operator In or NotIn with values, or Exists or DoesNotExist without"
	// +kubebuilder:validation:XValidation:rule="(!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue() && !format.labelValue().validate(self.matchLabels[k]).hasValue())) && (!has(self.matchExpressions) || self.matchExpressions.all(e, !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values) || e.values.all(v, !format.labelValue().validate(v).hasValue()))))",message="clusterSelector asks for a label that cannot be: write each key as a name or prefix/name, and key and value each as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit"
	ClusterSelector metav1.LabelSelector `json:"clusterSelector,omitempty,omitzero"`

	// timeZone is the IANA name of the zone of windows and freezes, such as Europe/Berlin. With an unknown name, no planned work starts.
	// +optional
	// +kubebuilder:default="UTC"
	// +kubebuilder:validation:MaxLength=64
	TimeZone string `json:"timeZone,omitempty"`

	// windows are the times at which work may start. Without any, it may start at all times outside the freezes.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Windows []Window `json:"windows,omitempty"`

	// freezes are dates on which no work starts, not even in a window.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=100
	Freezes []Freeze `json:"freezes,omitempty"`

	// maxMachineAgeDays replaces older Machines in the next window. Each Machine is due up to a tenth earlier, which spreads a fleet.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=3650
	MaxMachineAgeDays int32 `json:"maxMachineAgeDays,omitempty"`

	// patchVersions upgrades the Clusters to newer patch versions. An upgrade begins only inside a window.
	// +optional
	PatchVersions *PatchVersions `json:"patchVersions,omitempty"`

	// reboots drains and reboots the Hosts that ask for it, one at a time.
	// +optional
	Reboots *Reboots `json:"reboots,omitempty"`
}

// Window is open while the local clock shows a time from start to before end, also on the days on which the clock changes.
//
// +kubebuilder:validation:XValidation:rule="self.start != self.end",message="start and end are equal: write 00:00 and 24:00 for a whole day"
type Window struct {
	// days are the weekdays on which the window opens; every day if there are none.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=7
	// +kubebuilder:validation:items:Enum=Monday;Tuesday;Wednesday;Thursday;Friday;Saturday;Sunday
	Days []string `json:"days,omitempty"`

	// start is the time at which the window opens, such as "22:00".
	// +required
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([01][0-9]|2[0-3]):[0-5][0-9]$')",message="start is not a time of day: write it like 02:30 or 22:00"
	Start string `json:"start"`

	// end is the time at which it closes, such as "04:00". A time before start is on the next day.
	// +required
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$')",message="end is not a time of day: write it like 04:00"
	End string `json:"end"`
}

// Freeze is a range of whole days.
//
// +kubebuilder:validation:XValidation:rule="!has(self.to) || self.from <= self.to",message="the freeze ends before it begins: set to to its last day"
type Freeze struct {
	// from is the first day, such as "2027-12-20".
	// +required
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Format=date
	From string `json:"from"`

	// to is the last day. Without it, the freeze lasts one day.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Format=date
	To string `json:"to,omitempty"`
}

// PatchVersions lists the versions to which Clusters are upgraded in waves.
type PatchVersions struct {
	// versions are the approved versions, such as v1.37.3. A Cluster gets the newest one of its own minor version, and never an older
	// one than it has.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.all(v, v.matches('^v[0-9]+[.][0-9]+[.][0-9]+([-+][0-9A-Za-z.+-]+)?$'))",message="one of the versions is not valid: write it like v1.37.3"
	Versions []string `json:"versions"`

	// maxChangingClusters is the number of Clusters in a wave, such as 10 or 5%. The next wave begins when these are upgraded and available.
	// +optional
	// +kubebuilder:default=1
	MaxChangingClusters *intstr.IntOrString `json:"maxChangingClusters,omitempty"`

	// changeFirst selects by labels the Clusters that are upgraded before all others, such as stage=canary.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	ChangeFirst string `json:"changeFirst,omitempty"`

	// minHealthySeconds is the time for which the Clusters of a wave must stay available before the next wave begins; at most 30 days.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=2592000
	MinHealthySeconds int32 `json:"minHealthySeconds,omitempty"`
}

// Reboots configures the reboots that Hosts ask for.
type Reboots struct {
	// patchCommandSecret names a Secret of the type slipway.dev/patch-command. Its entry "command" runs as root before each reboot.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$`
	PatchCommandSecret string `json:"patchCommandSecret,omitempty"`

	// allowOutage also reboots a single control plane, whose API is then down.
	// +optional
	AllowOutage bool `json:"allowOutage,omitempty"`
}

// MaintenancePolicyStatus reports the next window and the pending patch versions.
type MaintenancePolicyStatus struct {
	// conditions are Valid, Open, Patched and Reconciling.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// observedGeneration is the generation that this status describes.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// clusters is the number of selected Clusters.
	// +optional
	Clusters *int32 `json:"clusters,omitempty"`

	// nextOpening is the start of the next window, while none is open.
	// +optional
	NextOpening *metav1.Time `json:"nextOpening,omitempty"`

	// openUntil is the end of the open window.
	// +optional
	OpenUntil *metav1.Time `json:"openUntil,omitempty"`

	// patches are the first Clusters that lack a patch version.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=100
	Patches []PendingPatch `json:"patches,omitempty"`
}

// PendingPatch is a Cluster that lacks a patch version.
type PendingPatch struct {
	// cluster is the name of the Cluster.
	// +required
	Cluster string `json:"cluster"`

	// version is the version that it lacks.
	// +required
	Version string `json:"version"`

	// reason is the state of its upgrade in one word.
	// +required
	Reason string `json:"reason"`

	// message explains the reason.
	// +optional
	Message string `json:"message,omitempty"`
}
