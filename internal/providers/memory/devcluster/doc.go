// SPDX-License-Identifier: Apache-2.0

// Package devcluster serves the API endpoint of a DevCluster in memory. After a restart of the process
// it restores the cluster with its earlier machines.
//
// It chooses the address of the endpoint. It never changes running machines.
package devcluster
