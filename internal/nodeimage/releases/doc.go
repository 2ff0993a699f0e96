// SPDX-License-Identifier: Apache-2.0

// Package releases downloads official release files of Kubernetes, etcd, containerd, runc and the CNI
// plugins, and unpacks the programs in them.
//
// Every file is verified before it gets its final name. Its checksum comes from the caller, from the
// user's checksum file, from the pins in this package or, for Kubernetes, from the official host. It
// never comes from a mirror, which could serve a changed file with a matching checksum.
package releases
