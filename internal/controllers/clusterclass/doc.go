// SPDX-License-Identifier: Apache-2.0

// Package clusterclass reports problems of ClusterClasses before a Cluster uses them, and keeps a deleted class until no
// Cluster uses it any more.
package clusterclass
