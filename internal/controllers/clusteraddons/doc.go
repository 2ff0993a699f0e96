// SPDX-License-Identifier: Apache-2.0

// Package clusteraddons installs, updates and removes the add-ons that a Cluster's annotations select, and switches the enforcement of
// NetworkPolicies. It finds its objects in the workload cluster by a label, so restores and moves need no record. An add-on steps aside
// for the user's own installation (docs/adr/0064-optional-addons.md).
package clusteraddons
