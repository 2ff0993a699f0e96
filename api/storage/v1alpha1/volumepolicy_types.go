// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
)

// VolumePolicy moves the local volumes of Clusters off Machines that are deleted, and backs them up.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=volumepolicies,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io=","clusterctl.cluster.x-k8s.io/move="}
// +kubebuilder:printcolumn:name="Moves",type="boolean",JSONPath=".spec.moveWithRollouts",description="Whether rollouts take volumes along"
// +kubebuilder:printcolumn:name="Every",type="string",JSONPath=".spec.backups.schedule.every",description="Time between backups"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the policy was created"
type VolumePolicy struct {
	metav1.TypeMeta `json:",inline"`
	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`
	// spec selects the Clusters, and switches moves and backups on.
	// +required
	Spec VolumePolicySpec `json:"spec"`
}

// VolumePolicyList is a list of VolumePolicies.
//
// +kubebuilder:object:root=true
type VolumePolicyList struct {
	metav1.TypeMeta `json:",inline"`
	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`
	// items are the VolumePolicies.
	Items []VolumePolicy `json:"items"`
}

// VolumePolicySpec selects Clusters, and switches moves and backups on.
type VolumePolicySpec struct {
	// clusterSelector selects Clusters in the same namespace by their labels; all of them if it is empty. Of several policies that
	// select a Cluster, the oldest applies.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn'] ? has(e.values) && e.values.size() > 0 : e.operator in ['Exists', 'DoesNotExist'] && (!has(e.values) || e.values.size() == 0))",message="one of clusterSelector.matchExpressions is not valid: use the operator In or NotIn with values, or Exists or DoesNotExist without"
	// +kubebuilder:validation:XValidation:rule="(!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue() && !format.labelValue().validate(self.matchLabels[k]).hasValue())) && (!has(self.matchExpressions) || self.matchExpressions.all(e, !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values) || e.values.all(v, !format.labelValue().validate(v).hasValue()))))",message="clusterSelector asks for a label that cannot be: write each key as a name or prefix/name, and key and value each as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit"
	ClusterSelector metav1.LabelSelector `json:"clusterSelector,omitempty,omitzero"`
	// moveWithRollouts allows replacements, scale-downs and rotations to delete healthy Machines with volumes. The volumes move to other
	// Machines before the drain.
	// +optional
	MoveWithRollouts bool `json:"moveWithRollouts,omitempty"`
	// allowOutage also stops Pods whose PodDisruptionBudget can never allow that, as for a database with one replica.
	// +optional
	AllowOutage bool `json:"allowOutage,omitempty"`
	// backups saves the volumes with restic. Each Cluster reports on them in its condition VolumeBackupsCurrent.
	// +optional
	Backups *Backups `json:"backups,omitempty"`
}

// Backups states schedule, retention and store.
type Backups struct {
	// schedule is how often each volume is saved.
	// +optional
	// +kubebuilder:default={}
	Schedule Schedule `json:"schedule,omitempty,omitzero"`
	// retention selects the backups of a volume that stay. The others are removed after a scheduled one has been verified.
	// +optional
	// +kubebuilder:default={}
	Retention etcdv1.Retention `json:"retention,omitempty,omitzero"`
	// store is the place of the backups, which snapshots of etcd may share. Each claim has a repository below NAMESPACE/CLUSTER/volumes in it.
	// +required
	Store etcdv1.Store `json:"store"`
	// claims are rules, of which the first that matches a claim applies. Other claims are saved with the consistency None.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=100
	Claims []ClaimRule `json:"claims,omitempty"`
	// verifyPercentPerMonth is how much of a repository the checks after its backups download again in 30 days, whatever the schedule.
	// The default is 30.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=3000
	VerifyPercentPerMonth *int32 `json:"verifyPercentPerMonth,omitempty"`
}

// Schedule is how often a volume is saved.
//
// +kubebuilder:validation:XValidation:rule="has(self.at) || !has(self.timeZone)",message="timeZone belongs to at: set at, or remove timeZone"
type Schedule struct {
	// every is the time between backups in minutes, hours or days, such as 30m, 6h or 1d. Without at, each Cluster has its own offset in
	// this time.
	// +optional
	// +kubebuilder:default="1d"
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.matches('^[1-9][0-9]{0,3}[mhd]$')",message="every is not an interval: write a number with m, h or d, such as 30m, 6h or 1d"
	Every string `json:"every,omitempty"`
	// at is a time of day at which backups begin, such as "03:30". With a shorter interval than a day, the others follow from it.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([01][0-9]|2[0-3]):[0-5][0-9]$')",message="at is not a time of day: write it like 03:30 or 22:00"
	At string `json:"at,omitempty"`
	// timeZone is the IANA name of the zone of at, such as Europe/Berlin. The default is UTC.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	TimeZone string `json:"timeZone,omitempty"`
}

// Consistency is the way in which a backup deals with an application that writes.
//
// +kubebuilder:validation:Enum=None;Freeze;Stop;Commands
type Consistency string

// The values of Consistency.
const (
	ConsistencyNone     Consistency = "None"
	ConsistencyFreeze   Consistency = "Freeze"
	ConsistencyStop     Consistency = "Stop"
	ConsistencyCommands Consistency = "Commands"
)

// ClaimRule states how some claims are saved.
//
// +kubebuilder:validation:XValidation:rule="(has(self.consistency) && self.consistency == 'Commands') == has(self.commands)",message="commands belong to consistency: Commands; set both or neither"
// +kubebuilder:validation:XValidation:rule="!has(self.maxFreezeSeconds) || has(self.consistency) && self.consistency == 'Freeze'",message="maxFreezeSeconds belongs to consistency: Freeze; set that, or remove it"
type ClaimRule struct {
	// match is NAMESPACE/NAME of a PersistentVolumeClaim. A * matches any part of a name, as in shop/data-db-*.
	// +required
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9*-]+/[a-z0-9.*-]+$')",message="match names no claims: write NAMESPACE/NAME, such as shop/data-db-*"
	Match string `json:"match"`
	// skip leaves the claims out of the schedule.
	// +optional
	Skip bool `json:"skip,omitempty"`
	// consistency is None for a copy of files that may be changing, Freeze to pause the containers for the last pass, Stop to stop the Pods
	// for it, or Commands.
	// +optional
	Consistency Consistency `json:"consistency,omitempty"`
	// maxFreezeSeconds is the longest pause, after which the containers continue and the backup fails. The default is 30. Liveness probes
	// can shorten it.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=600
	MaxFreezeSeconds int32 `json:"maxFreezeSeconds,omitempty"`
	// commands run before and after the last pass.
	// +optional
	Commands *Commands `json:"commands,omitempty"`
}

// Commands run in a Pod of the claim, without a shell, for at most an hour each. The backup fails if one fails.
type Commands struct {
	// container is the name of the container. The default is the first that mounts the claim.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Container string `json:"container,omitempty"`
	// before is a program with its arguments, which can write a dump into the volume or pause the writes.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=4096
	Before []string `json:"before"`
	// after also runs if before or the backup has failed.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=4096
	After []string `json:"after,omitempty"`
}
