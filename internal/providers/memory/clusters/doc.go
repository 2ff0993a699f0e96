// SPDX-License-Identifier: Apache-2.0

// Package clusters simulates workload clusters in memory. Each has an API server with the objects
// of kubeadm, Nodes and static pods, and etcd members behind the port-forward of that server.
// Clients use real connections with the cluster's own certificates.
//
// Nothing outlives the process: Server.OpenCluster restores a cluster from its machines. The
// package makes no decisions about machines and runs no containers. Pods stay as clients write them.
//
// An idle cluster consists of its objects, stored as JSON, and one goroutine for its listener.
// Nothing polls: watches wait for the next write.
package clusters
