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
