// SPDX-License-Identifier: Apache-2.0

package v1alpha1

// Annotations of Clusters.
const (
	// SnapshotRequestAnnotation on a Cluster asks for one snapshot of etcd each time that its value changes.
	SnapshotRequestAnnotation = "etcd.slipway.dev/snapshot-request"
	// SnapshotsAnnotation on a Cluster records its last snapshot and the last failure. The controllers write it while a policy applies.
	SnapshotsAnnotation = "etcd.slipway.dev/snapshots"
	// UpgradeWithoutSnapshotAnnotation on a Cluster names a Kubernetes version to which it may be upgraded without a snapshot.
	UpgradeWithoutSnapshotAnnotation = "etcd.slipway.dev/upgrade-without-snapshot"
)

// EtcdSnapshotCurrentCondition of a Cluster is true while its snapshots succeed on schedule. Clusters without a policy do not have it.
const EtcdSnapshotCurrentCondition = "EtcdSnapshotCurrent"

// Reasons of EtcdSnapshotCurrentCondition.
const (
	// SnapshotSavedReason means that the last snapshot was stored and verified.
	SnapshotSavedReason = "SnapshotSaved"
	// NoSnapshotYetReason means that the first snapshot has not finished.
	NoSnapshotYetReason = "NoSnapshotYet"
	// SnapshotFailedReason means that the last attempt failed; it is repeated.
	SnapshotFailedReason = "SnapshotFailed"
	// SnapshotOverdueReason means that no snapshot was saved for two intervals.
	SnapshotOverdueReason = "SnapshotOverdue"
	// SnapshotsNotSupportedReason means that the cluster has no etcd of a KubeadmControlPlane with data to save.
	SnapshotsNotSupportedReason = "SnapshotsNotSupported"
)
