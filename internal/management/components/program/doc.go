// SPDX-License-Identifier: Apache-2.0

// Package program runs providers beside slipway up, which has no nodes.
//
// The provider's Deployment stays the description of its process, so kubectl edit, scale and rollout restart work. An
// annotation names the programs in the data directory that replace the images. Runner does the work of a kubelet for such
// Deployments, without any isolation, and reports in their status.
package program
