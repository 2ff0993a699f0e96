// SPDX-License-Identifier: Apache-2.0

// Package operations has the shared parts of its subpackages: errors for users, writes, waits, versions as arguments, and parts of suggested
// commands. The subpackages make the decisions of commands, without flags or a terminal.
package operations
