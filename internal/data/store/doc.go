// SPDX-License-Identifier: Apache-2.0

// Package store keeps encrypted snapshots of etcd in a folder or a bucket.
//
// A snapshot is two files below NAMESPACE/CLUSTER: NAME.db.age, which age decrypts to a file for etcdutl, and its description NAME.json.
// The description is written last and removed first, so that only complete and verified snapshots are listed.
package store
