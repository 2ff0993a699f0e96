// SPDX-License-Identifier: Apache-2.0

package v1beta2

const (
	// MoveAnnotation marks an object that slipway move has paused, in the source and in the target. It records the state of the move,
	// so that the command can continue it or roll it back. Do not edit it.
	MoveAnnotation = "slipway.dev/move"
	// OriginAnnotation has the UID and the creation time that a moved object had in its first management cluster. Names, tokens and
	// ages follow from them.
	OriginAnnotation = "slipway.dev/origin"
	// ManagementIDAnnotation on a moved infrastructure cluster is the id of the management cluster that created it. Its containers and
	// their network keep that id.
	ManagementIDAnnotation = "slipway.dev/management-id"
	// DeletionProtectionAnnotation with any value except "false" makes the API refuse to delete a Cluster, and the keys, machines, Hosts and
	// CRDs that it needs. With "false" on one of these objects, it allows the deletion of that object.
	DeletionProtectionAnnotation = "slipway.dev/deletion-protection"

	// BlockMoveAnnotation is set by a provider that has not yet stopped its work on an object. A move waits until it is gone.
	BlockMoveAnnotation = "clusterctl.cluster.x-k8s.io/block-move"
	// DeleteForMoveAnnotation marks an object that is deleted because it has moved. Its infrastructure stays.
	DeleteForMoveAnnotation = "clusterctl.cluster.x-k8s.io/delete-for-move"
)
