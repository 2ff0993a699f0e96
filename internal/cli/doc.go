// SPDX-License-Identifier: Apache-2.0

// Package cli implements the commands: one file for each, and shared code for the connection to the management cluster,
// progress, tables and errors.
//
// Commands read and write Kubernetes objects that a user could also write, and wait for controllers. They make no
// decisions about clusters. Pure functions compute the output from the objects. Package clustertree collects the
// objects of a cluster, package diagnosis finds why they are not ready.
package cli
