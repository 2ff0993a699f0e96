// SPDX-License-Identifier: Apache-2.0

// Package datadir has the data directory of a management cluster: its layout, format, lock, owner, settings and state.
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
//	egress.yaml               where the API server asks for connections to Services
//	providers.json            images of the providers' programs, with their digests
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
package datadir
