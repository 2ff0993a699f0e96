// SPDX-License-Identifier: Apache-2.0

// Package adopt tests slipway adopt with Cluster API's core, kubeadm bootstrap and kubeadm control-plane managers:
//
//	make e2e-adopt
//
// The managers are built from the unmodified module in go.mod, with Slipway's versions of Kubernetes' libraries. They create clusters with
// Slipway's provider for clusters in memory. No Pods run: the test starts and stops a process for each Deployment according to its
// replicas, and reports its status. The managers' webhooks listen on all addresses, so it runs in a network namespace that has only loopback.
package adopt
