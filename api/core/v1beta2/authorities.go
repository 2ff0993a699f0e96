// SPDX-License-Identifier: Apache-2.0

package v1beta2

// Names for the rotation of a cluster's certificate authorities.
const (
	// RotateAuthoritiesAnnotation on a Cluster requests one rotation for each new value that is not empty.
	RotateAuthoritiesAnnotation = "slipway.dev/rotate-authorities"
	// AuthorityRotationAnnotation on a Cluster records the progress of the last rotation. The controller writes it.
	AuthorityRotationAnnotation = "slipway.dev/authority-rotation"
	// OutdatedAuthoritiesAnnotation marks the Machines that a rotation needs replaced, and their MachineSets.
	OutdatedAuthoritiesAnnotation = "slipway.dev/outdated-authorities"

	// RotatingAuthoritiesCondition of a Cluster is True from the request of a rotation to its end. The desired status is
	// False. Clusters without any request do not have it.
	RotatingAuthoritiesCondition = "RotatingAuthorities"
	// RotatingAuthoritiesReason: the rotation makes progress without a user.
	RotatingAuthoritiesReason = "RotatingAuthorities"
	// RotationBlockedReason: the rotation cannot start or continue until a user acts.
	RotationBlockedReason = "RotationBlocked"
	// AuthoritiesRotatedReason: the last rotation is complete.
	AuthoritiesRotatedReason = "AuthoritiesRotated"
)
