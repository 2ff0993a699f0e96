// SPDX-License-Identifier: Apache-2.0

// Package shards distributes the clusters of one management cluster among several processes that run the
// same controllers. At any time one process owns a cluster.
//
// It owns the assignment of clusters, and the fence by which the API server rejects the writes of a process
// that has lost a cluster without noticing. It does not depend on any controller.
package shards
