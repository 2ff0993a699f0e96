// SPDX-License-Identifier: Apache-2.0

// Package etcdsnapshot decides when the etcd of a Cluster with an EtcdSnapshotPolicy is saved.
//
// A snapshot can take minutes, so the plan only starts a job of package data/etcd/saver, and later copies its result to an annotation of
// the Cluster. A job that ends with its process leaves no result, and starts again. Clusters without a policy cause no request.
package etcdsnapshot
