// SPDX-License-Identifier: Apache-2.0

// Package cli implements the commands: one file for each, and shared code for the connection to the management cluster,
// progress, tables and errors.
//
// Commands read and write Kubernetes objects that a user could also write, and wait for controllers. Their decisions about
// clusters belong in the packages below operations. Pure functions compute the output from the objects.
package cli
