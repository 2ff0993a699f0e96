// SPDX-License-Identifier: Apache-2.0

// Package defaultnetwork maintains the ConfigMap default-network, which contains the manifest of Slipway's pod
// network for ClusterResourceSets, in each namespace with a Cluster. Only one Cluster per namespace owns and
// reconciles it. When that Cluster is deleted, another one takes over; after the last one, the garbage
// collector deletes the ConfigMap.
//
// A ConfigMap of this name that a user created is never changed. To keep one after the last Cluster, remove its
// label slipway.dev/kept-by and its owner references.
package defaultnetwork
