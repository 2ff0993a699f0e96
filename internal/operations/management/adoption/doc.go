// SPDX-License-Identifier: Apache-2.0

// Package adoption replaces the core, kubeadm bootstrap and kubeadm control-plane managers of Cluster API in a live management cluster by
// Slipway's controllers, and gives the cluster back. Inspect reads, Adopt switches, and Undo returns.
//
// A record in the cluster has all objects that Adopt changes or deletes. Each step can be repeated, so an interrupted run needs no other
// state: run it again, or run the opposite. docs/adr/0047-taking-over.md has the reasons.
package adoption
