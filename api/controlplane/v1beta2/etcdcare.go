// SPDX-License-Identifier: Apache-2.0

package v1beta2

const (
	// SkipEtcdCareAnnotation on a KubeadmControlPlane turns off the defragmentation of etcd and the clearing of its alarm NOSPACE.
	SkipEtcdCareAnnotation = "slipway.dev/skip-etcd-care"

	// EtcdCareAnnotation on a KubeadmControlPlane records, as JSON, the last compaction of etcd and the last defragmentation of each member.
	EtcdCareAnnotation = "slipway.dev/etcd-care"

	// EtcdSpaceLowCondition is True while the database of an etcd member is near its quota, or etcd refuses writes for lack of space.
	// It is absent otherwise.
	EtcdSpaceLowCondition = "EtcdSpaceLow"

	// EtcdNearQuotaReason reports that a database has reached 80% of its quota.
	EtcdNearQuotaReason = "EtcdNearQuota"

	// EtcdFullReason reports that etcd has raised the alarm NOSPACE.
	EtcdFullReason = "EtcdFull"
)
