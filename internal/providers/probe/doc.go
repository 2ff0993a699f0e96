// SPDX-License-Identifier: Apache-2.0

// Package probe answers whether the controllers of this management cluster could take over a cluster: its provider is on, and
// they reach it. slipway move asks before it pauses anything, because the command may run on another machine than the controllers.
//
// Questions and answers are in one ConfigMap in kube-system, so only administrators can make the controllers connect to an address.
package probe
