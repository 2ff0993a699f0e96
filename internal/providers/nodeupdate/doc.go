// SPDX-License-Identifier: Apache-2.0

// Package nodeupdate carries out the operations of package inplace on containers and hosts.
//
// The controllers render files and kubeadm's configuration, and the provider brings the programs. The agent does the rest, in package
// nodeagent/update. docs/concepts/in-place-nodes.md describes its steps.
package nodeupdate
