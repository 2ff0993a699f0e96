// SPDX-License-Identifier: Apache-2.0

// Package recovery is the user's side of snapshots of etcd, of their restore, and of the repair of a machine's parts.
package recovery
