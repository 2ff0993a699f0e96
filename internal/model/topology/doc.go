// SPDX-License-Identifier: Apache-2.0

// Package topology computes the objects of a Cluster from its ClusterClass: the templates with their patches, the values of
// variables, and names. It reads nothing but its input, and the same input gives the same objects.
//
// Anyone with access to one namespace may write a ClusterClass, so the size and the time of each computation are limited.
package topology
