// SPDX-License-Identifier: Apache-2.0

package v1beta2

const (
	// EtcdRestoreRequestAnnotation on a Cluster has a request of slipway recover or slipway snapshot restore, and the controller's answer.
	EtcdRestoreRequestAnnotation = "slipway.dev/etcd-restore-request"

	// EtcdRestoreAnnotation on a Cluster records the progress of the last restore of its etcd. Do not copy it into manifests.
	EtcdRestoreAnnotation = "slipway.dev/etcd-restore"

	// RestoredEtcdAnnotation marks the new Machine of a restore and its KubeadmConfig, which runs kubeadm init on the restored data.
	RestoredEtcdAnnotation = "slipway.dev/restored-etcd"
)

const (
	// EtcdQuorumLostCondition exists while the API of a Cluster does not answer, and too few of its etcd members are known to run.
	EtcdQuorumLostCondition = "EtcdQuorumLost"

	// RestoringEtcdCondition exists while the etcd of a Cluster is being restored.
	RestoringEtcdCondition = "RestoringEtcd"
)

const (
	// QuorumLostReason means that the members have to return, or a user has to run slipway recover.
	QuorumLostReason = "QuorumLost"

	// RestoringEtcdReason means that a restore of etcd is in progress.
	RestoringEtcdReason = "RestoringEtcd"

	// RestoreBlockedReason means that a restore of etcd needs the user.
	RestoreBlockedReason = "RestoreBlocked"
)
