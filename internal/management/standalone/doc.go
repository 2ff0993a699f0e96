// SPDX-License-Identifier: Apache-2.0

// Package standalone runs the management cluster of `slipway up` on one Linux machine. It owns the data directory with
// its lock, the certificates, the backups, and three supervised child processes: etcd, kube-apiserver, and a
// kube-controller-manager with three controllers. Other processes use it to find, describe, stop and remove the cluster.
//
// The package has no Cluster API types and runs no controllers of Slipway; the caller does, and passes the objects to
// install. It does not build binaries or print anything; Options has functions for progress and logs.
//
// Package access adds users with limited rights.
//
// Only its owner can read the data directory ($SLIPWAY_HOME):
//
//	format                    format number of the directory
//	owner.json                which of several copies of the directory may run
//	lock                      locked by the process that runs the cluster, and names it
//	state.json                state of the running process; deleted by a clean stop
//	settings.json             settings that outlast restarts: address, ports, versions of the data, cluster ID
//	kubeconfig                kubeconfig of the administrator
//	encryption.yaml           key of the encrypted objects in etcd
//	audit-policy.yaml         audit policy of the API server
//	container-engine.json     container engine that runs the nodes
//	reconciles                reconciles in progress, and objects that were set aside after crashes
//	pki/                      authorities, certificates and keys
//	etcd/                     etcd's data
//	logs/                     one rotated log for each process, and the audit log
//	providers/                programs of providers, and the files of their processes
//	backups.json              schedule of the backups and their public keys
//	backup-result.json        result of the last scheduled backup
//	restored.json             the backup from which the directory was restored
//	restore-unfinished.json   progress of an interrupted restore
//	replaced-*/               data that a restore replaced
package standalone
