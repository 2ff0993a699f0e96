// SPDX-License-Identifier: Apache-2.0

// Package simulation runs the shipped controllers in seeded simulation runs, injects faults and checks
// invariants.
//
// A run has one seed and one goroutine. The seed selects the user actions and faults (Step), the order
// of concurrent events and the duration of each operation; the same seed gives the same run. Each
// simulated process runs all controllers with its own lagging caches and may die between any two
// writes. The simulated cloud, kubeadm, kubelets and etcd follow the rules of the real ones, including
// their failures. Invariants are checked after each event against the state of the clusters and the
// cache of the acting process, never against the reasoning of a plan. When the last fault is over, the
// clusters must converge to the state that the user requested and then cause no more writes.
//
// Kinds is the table of the kinds of runs, and command run is their driver. Besides the main kind there are:
//
//   - hosts (files hosts_*.go), with the controllers of the provider for hosts instead: one or two management clusters
//     share simulated hosts, and a model of the core controllers keeps their Machines.
//   - extensions (files extension_*.go), with a class whose runtime extension blocks, hangs, answers garbage or disappears.
//   - moves (files move_*.go), with a second management cluster for the same instances and workload cluster. Package move
//     takes the clusters from one to the other, and other events run between its requests.
//   - restores (files restore_*.go), with the controller etcdrestore, the data on the machines, a store of snapshots, and
//     a user who requests recoveries. Only in them does etcd lose its quorum permanently, or need defragmentation.
//   - updates (files update_*.go), with the controller machineupdate, the unit on each node, and an updating extension.
//   - mixed (files mixed_*.go), with the last three together, the controller etcdsnapshot, and a user who follows slipway why.
//
// Package apistore is the Kubernetes API, and package etcdmodel the membership of etcd. This package holds
// no logic of any controller.
package simulation
