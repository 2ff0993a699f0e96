// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// VolumeTask is one operation on a local volume, such as a move, a backup or a restore. The commands of slipway volume and VolumePolicies
// create them. Its deletion cancels it.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=volumetasks,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:subresource:status
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io="}
// +kubebuilder:printcolumn:name="Cluster",type="string",JSONPath=".spec.clusterName",description="Cluster of the claim"
// +kubebuilder:printcolumn:name="Action",type="string",JSONPath=".spec.action",description="Move, Backup, Restore, Drill or Prune"
// +kubebuilder:printcolumn:name="Claim",type="string",JSONPath=".spec.claim",description="PersistentVolumeClaim"
// +kubebuilder:printcolumn:name="Step",type="string",JSONPath=".status.step",description="Present step"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the task was created"
// +kubebuilder:printcolumn:name="Message",type="string",JSONPath=".status.message",description="Progress or problem"
type VolumeTask struct {
	metav1.TypeMeta `json:",inline"`
	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`
	// spec names the claim and the action.
	// +required
	Spec VolumeTaskSpec `json:"spec"`
	// status is the progress.
	// +optional
	Status VolumeTaskStatus `json:"status,omitempty,omitzero"`
}

// VolumeTaskList is a list of VolumeTasks.
//
// +kubebuilder:object:root=true
type VolumeTaskList struct {
	metav1.TypeMeta `json:",inline"`
	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`
	// items are the VolumeTasks.
	Items []VolumeTask `json:"items"`
}

// Action is the work of a VolumeTask.
//
// +kubebuilder:validation:Enum=Move;Backup;Restore;Drill;Prune
type Action string

// The values of Action.
const (
	Move    Action = "Move"
	Backup  Action = "Backup"
	Restore Action = "Restore"
	Drill   Action = "Drill"
	Prune   Action = "Prune"
)

// VolumeTaskSpec names a claim and an action.
//
// +kubebuilder:validation:XValidation:rule="self.clusterName == oldSelf.clusterName && self.claim == oldSelf.claim && self.action == oldSelf.action",message="clusterName, claim and action cannot change: create another VolumeTask"
// +kubebuilder:validation:XValidation:rule="(!has(self.backup) || self.action == 'Backup') && (!has(self.restore) || self.action == 'Restore') && (!has(self.toMachine) || self.action in ['Move', 'Restore'])",message="backup, restore or toMachine does not belong to this action: remove it"
type VolumeTaskSpec struct {
	// clusterName is the name of a Cluster in the same namespace.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	ClusterName string `json:"clusterName"`
	// claim is NAMESPACE/NAME of a PersistentVolumeClaim in that cluster. A move or a consistent backup includes the other local claims of its Pods.
	// +required
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9][a-z0-9-]*/[a-z0-9][a-z0-9.-]*$')",message="this is no claim: write NAMESPACE/NAME, such as default/data-db-0"
	Claim string `json:"claim"`
	// action is Move, Backup, Restore, Drill or Prune. Drill restores the newest backup beside the volume, compares it, and removes it.
	// Prune applies the retention without a new backup.
	// +required
	Action Action `json:"action"`
	// toMachine is the Machine, or its Node, that gets the data. The default is one with room on which the Pods may run.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	ToMachine string `json:"toMachine,omitempty"`
	// allowOutage also stops Pods whose PodDisruptionBudget can never allow that.
	// +optional
	AllowOutage bool `json:"allowOutage,omitempty"`
	// revert returns the claim to its old data while the task waits for its Pods. Writes to the new copy are lost.
	// +optional
	Revert bool `json:"revert,omitempty"`
	// backup has the options of that action.
	// +optional
	Backup BackupOptions `json:"backup,omitempty,omitzero"`
	// restore has the options of that action.
	// +optional
	Restore RestoreOptions `json:"restore,omitempty,omitzero"`
}

// BackupOptions add to the VolumePolicy of the Cluster.
//
// +kubebuilder:validation:XValidation:rule="!has(self.stop) || !self.stop || !has(self.freeze) || !self.freeze",message="stop and freeze are two methods: choose one"
type BackupOptions struct {
	// freeze uses the consistency Freeze instead of that of the policy.
	// +optional
	Freeze bool `json:"freeze,omitempty"`
	// stop uses the consistency Stop instead of that of the policy.
	// +optional
	Stop bool `json:"stop,omitempty"`
	// verifyAll reads all data of the earlier backups too, instead of a sample.
	// +optional
	VerifyAll bool `json:"verifyAll,omitempty"`
}

// RestoreOptions select a backup.
type RestoreOptions struct {
	// fromCluster is the Cluster of the backup in this namespace, which need not exist any more. The default is clusterName.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	FromCluster string `json:"fromCluster,omitempty"`
	// fromClaim is NAMESPACE/NAME of the claim of the backup. The default is claim. With it, no other claim returns.
	// +optional
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9][a-z0-9-]*/[a-z0-9][a-z0-9.-]*$')",message="this is no claim: write NAMESPACE/NAME, such as default/data-db-0"
	FromClaim string `json:"fromClaim,omitempty"`
	// id is the ID of the backup, or its first eight characters. The default is the newest.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	ID string `json:"id,omitempty"`
	// overwrite consents to the loss of the data that the claim has now, and to an outage of its Pods.
	// +optional
	Overwrite bool `json:"overwrite,omitempty"`
	// together extends overwrite to the claims that were saved with this one. Without it, only claims without a volume return too.
	// +optional
	Together bool `json:"together,omitempty"`
	// ifMissing restores the claim, and the claims that were saved with it, if their volumes have lost their folders or their Machine. It
	// overwrites no data.
	// +optional
	IfMissing bool `json:"ifMissing,omitempty"`
}

// VolumeTaskStatus is the progress of a task.
type VolumeTaskStatus struct {
	// step is Checking, Copying, Stopping, Finishing, Switching, Starting, Cleaning or Reverting, and at the end Succeeded or Failed.
	// +optional
	// +kubebuilder:validation:MaxLength=32
	Step string `json:"step,omitempty"`
	// blocked is true if the task probably needs a person.
	// +optional
	Blocked bool `json:"blocked,omitempty"`
	// message is the progress, the result or the problem.
	// +optional
	// +kubebuilder:validation:MaxLength=10240
	Message string `json:"message,omitempty"`
	// warning is a risk of the task, or a problem that has not made it fail.
	// +optional
	// +kubebuilder:validation:MaxLength=10240
	Warning string `json:"warning,omitempty"`
	// claimWithData is the claim whose data keeps a restore from beginning.
	// +optional
	// +kubebuilder:validation:MaxLength=317
	ClaimWithData string `json:"claimWithData,omitempty"`
	// bytes is the size of the claims.
	// +optional
	Bytes int64 `json:"bytes,omitempty"`
	// bytesDone is the part of them that the present pass has read.
	// +optional
	BytesDone int64 `json:"bytesDone,omitempty"`
	// source has the data from before the task.
	// +optional
	Source Place `json:"source,omitempty,omitzero"`
	// target gets the data of a move or a restore.
	// +optional
	Target Place `json:"target,omitempty,omitzero"`

	// The pointer keeps this type comparable, as programs expect.

	// conditions are Succeeded and PodsStopped.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=32
	Conditions *[]metav1.Condition `json:"conditions,omitempty"`
}

// GetConditions returns the conditions, which may be none.
func (s VolumeTaskStatus) GetConditions() []metav1.Condition {
	if s.Conditions == nil {
		return nil
	}
	return *s.Conditions
}

// Place is the machine of a volume.
type Place struct {
	// machine is the name of the Machine.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Machine string `json:"machine,omitempty"`
	// node is the name of its Node.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	Node string `json:"node,omitempty"`
}
