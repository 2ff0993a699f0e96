// SPDX-License-Identifier: Apache-2.0

// Package simulation lists the kinds of seeded simulation runs, and has the scenarios of the main kind. Package core is the simulator,
// each other kind has a package of its name, and command run is their driver. See docs/development/simulation.md.
//
// The tests of all kinds that start with a settled cluster are here, so that one program is linked and each cluster is settled once.
package simulation
