// SPDX-License-Identifier: Apache-2.0

// Package etcd models the etcd cluster of a control plane: its members, their quorum, and changes of
// the membership as plan operations.
//
// It decides and computes only. Package workload reads the members and carries out the operations.
package etcd
