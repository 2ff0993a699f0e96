// SPDX-License-Identifier: Apache-2.0

// Package snapshots has the rules for snapshots of a workload cluster's etcd: their description, the machines on which they can run,
// their schedule and retention, and the record on the Cluster. Package data/store reads and writes them.
package snapshots
