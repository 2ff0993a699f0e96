// SPDX-License-Identifier: Apache-2.0

package v1alpha1

// VolumeTaskFinalizer keeps a VolumeTask until its claim has a volume again.
const VolumeTaskFinalizer = "storage.slipway.dev/volume-task"

// VolumeBackupsCurrentCondition of a Cluster is true while the backups of its volumes succeed on schedule. It needs a VolumePolicy with backups.
const VolumeBackupsCurrentCondition = "VolumeBackupsCurrent"

// Reasons of VolumeBackupsCurrentCondition.
const (
	// VolumesSavedReason means that each volume has a verified, current backup.
	VolumesSavedReason = "VolumesSaved"
	// NoVolumeBackupYetReason means that the first backup of a volume has not finished.
	NoVolumeBackupYetReason = "NoVolumeBackupYet"
	// VolumeBackupFailedReason means that the last backup of a volume has failed or cannot begin; it is repeated.
	VolumeBackupFailedReason = "VolumeBackupFailed"
	// VolumeBackupOverdueReason means that a volume was not saved for two intervals.
	VolumeBackupOverdueReason = "VolumeBackupOverdue"
)

// VolumeTasksProgressingCondition of a Cluster is present, and false, while a move or a restore of a volume needs a person.
const VolumeTasksProgressingCondition = "VolumeTasksProgressing"

// VolumeTaskBlockedReason means that a VolumeTask cannot continue, or that the move for a deleted Machine has failed.
const VolumeTaskBlockedReason = "VolumeTaskBlocked"

// SucceededCondition of a VolumeTask is Unknown until its end. Its reason is then TaskSucceededReason, TaskFailedReason or
// TaskFailedAfterSwitchReason, and before that the step, VolumeTaskBlockedReason or ClaimHasDataReason.
const SucceededCondition = "Succeeded"

// Reasons of SucceededCondition.
const (
	// TaskSucceededReason means that the task has done its work.
	TaskSucceededReason = "Succeeded"
	// TaskFailedReason means that the task has failed, and that its claims have their data from before.
	TaskFailedReason = "Failed"
	// TaskFailedAfterSwitchReason means that the task has failed after Pods could use the new copy.
	TaskFailedAfterSwitchReason = "FailedAfterSwitch"
	// ClaimHasDataReason means that a restore does not begin, because it would overwrite data.
	ClaimHasDataReason = "ClaimHasData"
)

// PodsStoppedCondition of a VolumeTask is true from the stop of its Pods until they are ready again, also after the end of the task.
const PodsStoppedCondition = "PodsStopped"

// Reasons of PodsStoppedCondition.
const (
	// PodsHeldReason means that the task still keeps the Pods from starting.
	PodsHeldReason = "PodsHeld"
	// PodsNotReadyReason means that the Pods may start, and exist, but are not ready.
	PodsNotReadyReason = "PodsNotReady"
	// PodsMissingReason means that the Pods may start, but that their owner has not created them.
	PodsMissingReason = "PodsMissing"
	// NoPodStoppedReason means that the task has stopped no Pod, or that all have returned.
	NoPodStoppedReason = "NoPodStopped"
)

// VolumesAvailableCondition of a Cluster is present, and false, while an application cannot use its local volume.
const VolumesAvailableCondition = "VolumesAvailable"

// Reasons of VolumesAvailableCondition.
const (
	// FolderMissingReason means that a machine lacks the folder of a volume, as after a new installation, or without its data disk.
	FolderMissingReason = "FolderMissing"
	// PodsStoppedReason means that Pods which a VolumeTask has stopped are not ready again.
	PodsStoppedReason = "PodsStopped"
)
