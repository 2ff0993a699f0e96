// SPDX-License-Identifier: Apache-2.0

// Package machinepool connects each MachinePool with its bootstrap configuration, its infrastructure machine pool and its
// Nodes, and reports their state.
//
// The provider creates, scales and upgrades the hosts. If it has an object for each host, this controller creates a Machine
// for each of them, and deletes Machines that fail a health check. Otherwise it initializes and deletes the Nodes itself.
// docs/adr/0033-machine-pools.md describes the contract.
package machinepool
