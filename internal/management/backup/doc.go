// SPDX-License-Identifier: Apache-2.0

// Package backup reads and writes backups of a management cluster: their format, encryption and keys, and the folder in
// which a schedule keeps several of them. The caller provides the etcd snapshot and the files, and restores them.
//
// A backup is an age file (https://age-encryption.org/v1), encrypted for one or more public keys, so that writing one
// needs no secret. It contains a gzipped tar archive:
//
//	backup.json          the Manifest: format, origin, and the size and checksum of each file
//	files/<path>         files of the data directory
//	snapshot/000000 ...  parts of the etcd snapshot, which ends with its SHA-256
//
// Without this program, "age -d -i KEY FILE | tar xz" extracts it, and "cat snapshot/*" is a snapshot for etcdutl.
//
// The file of slipway move has the same keys, encryption and kind of archive, with other entries:
//
//	move.json                format, origin, and the number and total size of the objects
//	objects/000000.json ...  one object each
package backup
