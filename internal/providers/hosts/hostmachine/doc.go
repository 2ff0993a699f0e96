// SPDX-License-Identifier: Apache-2.0

// Package hostmachine reconciles HostMachines: each is assigned a Host, installs a node on it, and bootstraps that.
//
// A claim has three steps, each with a precondition: the machine names the Host and a new id, the Host gets that id, and the host gets a
// file with it. The provider ID then makes the choice final. Before that, a machine that loses a race chooses again. The controller for
// Hosts cleans a Host whose claim the machine has released.
package hostmachine
