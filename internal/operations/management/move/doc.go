// SPDX-License-Identifier: Apache-2.0

// Package move moves clusters from one management cluster to another, or through a file (docs/adr/0046-moves.md).
//
// A unit is a Cluster with the objects that belong to it, or a free Host. Each unit moves or stays by itself, in these steps:
//
//	check    the target accepts each object, and reaches the cluster
//	pause    the source is fenced, and its controllers confirm the pause
//	copy     the copies are held: paused, with a mark; the target's controllers confirm that they see them
//	commit   one write to the root in the source decides that the target takes over
//	release  the target resumes the copies
//	remove   the originals are deleted, without their finalizers
//
// The marks on the two roots are the only state, so another process can continue a move or, before the commit, roll it back.
//
// The files restore*.go use the same graph and copies to bring a part of a backup into a running management cluster.
package move
