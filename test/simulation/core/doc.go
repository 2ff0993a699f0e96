// SPDX-License-Identifier: Apache-2.0

// Package core runs the shipped controllers in seeded simulation runs, injects faults and checks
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
// The kinds of runs are in the packages beside this one. They add their steps with AddSteps, and their models and invariants with Hooks.
//
// Package apistore is the Kubernetes API, and package etcdmodel the membership of etcd. This package holds
// no logic of any controller.
package core
