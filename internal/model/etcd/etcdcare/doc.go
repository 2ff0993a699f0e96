// SPDX-License-Identifier: Apache-2.0

// Package etcdcare decides when etcd is compacted, when a member is defragmented, and when the alarm NOSPACE is cleared.
//
// A member answers no status request while it is defragmented, and continues when the caller disappears. The Record is therefore
// written before each attempt: it distinguishes a busy member from a dead one, and limits the attempts across restarts.
// Package workload carries out the operations.
package etcdcare
