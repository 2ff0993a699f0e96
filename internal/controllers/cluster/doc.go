// SPDX-License-Identifier: Apache-2.0

// Package cluster reconciles Clusters: it adopts the infrastructure cluster and the control plane, copies their
// endpoint and failure domains to the Cluster, summarizes the cluster's state, and deletes its parts in order:
// workers, control plane, infrastructure.
//
// It creates only the kubeconfig of a Cluster without a control plane object, and deletes only objects that the
// Cluster owns. A second controller maintains the owners of its templates and Secrets.
package cluster
