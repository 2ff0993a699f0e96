// SPDX-License-Identifier: Apache-2.0

// Package standalone runs the management cluster of `slipway up` on one Linux machine. It starts etcd, kube-apiserver, and a
// kube-controller-manager with three controllers. Other processes use it to find, describe, stop and remove the cluster.
//
// The package has no Cluster API types and runs no controllers of Slipway; the caller does, and passes the objects to
// install. It does not build binaries or print anything; Options has functions for progress and logs.
//
// Package datadir describes the files, and supervisor runs the processes. The packages ports, pki, encryption, localetcd and auditlog
// each prepare one part of a start. Package backups saves and restores the data, and access adds users with limited rights.
package standalone
