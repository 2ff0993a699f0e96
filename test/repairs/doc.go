// SPDX-License-Identifier: Apache-2.0

// Package repairs tests the command, the controller and the agent that repair a machine's parts, with real etcd processes. Only systemd and
// the kubelet are imitated.
package repairs
