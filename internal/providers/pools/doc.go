// SPDX-License-Identifier: Apache-2.0

// Package pools reconciles DockerMachinePools and DevMachinePools. It keeps as many hosts (DockerMachines or DevMachines) as
// the MachinePool has replicas, and replaces outdated ones one by one.
//
// It writes API objects only. The MachinePool controller creates a Machine for each host, the providers' machine controllers
// start the hosts, and the Machine controller drains them (docs/adr/0033-machine-pools.md).
package pools
