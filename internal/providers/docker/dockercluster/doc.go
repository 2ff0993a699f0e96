// SPDX-License-Identifier: Apache-2.0

// Package dockercluster reconciles DockerClusters. It runs the load balancer of a cluster's control plane in a
// container, whose address becomes the cluster's endpoint.
//
// The containers of machines belong to package dockermachine.
package dockercluster
