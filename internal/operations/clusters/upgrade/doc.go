// SPDX-License-Identifier: Apache-2.0

// Package upgrade upgrades clusters: it edits the versions and templates of the control plane and then of the
// workers, whose controllers replace or update the machines. With a ClusterClass it edits the topology.
// Each step can be repeated after an interruption.
package upgrade
