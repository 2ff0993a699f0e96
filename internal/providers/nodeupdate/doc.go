// SPDX-License-Identifier: Apache-2.0

// Package nodeupdate carries out the operations of package inplace on containers and hosts.
//
// The controllers render files and kubeadm's configuration, and the provider brings the programs. A shell script does the rest as a
// systemd unit, so nodes of earlier versions need no agent for it. docs/in-place-nodes.md describes its steps.
package nodeupdate
