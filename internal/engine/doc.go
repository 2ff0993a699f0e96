// SPDX-License-Identifier: Apache-2.0

// Package engine runs controllers that consist of observe, plan and apply. It gathers a snapshot with
// the controller's Observe, passes it to the pure Plan, validates the result, and carries it out: in
// the management cluster, in a workload cluster, or through an operator in another system. No other
// package writes on behalf of a controller.
//
// It is independent of kinds: each controller declares the kinds that it reads and writes, and how soon
// its status fields are written.
package engine
