// SPDX-License-Identifier: Apache-2.0

// Package cloudconfig runs a cloud-config in a node without cloud-init. Parse converts the text into ordered steps,
// Script the steps into one shell script, and Start runs that script as a systemd unit in the node. ParseAnyFormat also converts Ignition data.
//
// The run is independent of its caller. If the caller crashes, the run continues and is not repeated; any later
// caller reads its state from files with ReadState and Wait.
//
// The package follows cloud-init, including its order of sections, where a container allows it; a test compares the results
// of both. Unsupported parts become Skipped steps and are reported. Two differences are on purpose: a failed command ends the
// run, and some input works that cloud-init fails on, such as numeric owners of files.
//
// The package accesses neither the management cluster nor the node itself: callers pass a Node that runs commands.
package cloudconfig
