// SPDX-License-Identifier: Apache-2.0

// Package origin finds the ID of the management cluster that created a cluster's containers. Their names, labels and network
// follow from it, also after the cluster has moved. An annotation of the infrastructure cluster has the ID; if that is lost, the
// containers have it too.
package origin
