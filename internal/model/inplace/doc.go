// SPDX-License-Identifier: Apache-2.0

// Package inplace has the records through which controllers update a Machine without replacing it, and the operations on its node.
//
// The owner of a Machine decides (package route), writes a Record to the Machine, and stores the approved Target in a Secret. Controller
// machineupdate then takes the Record through its steps; the Machine's controller drains, and the owner hands over. Each write
// of a Record requires the previous one, so a stale cache cannot repeat or skip a step.
package inplace
