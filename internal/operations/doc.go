// SPDX-License-Identifier: Apache-2.0

// Package operations has what its subpackages share: errors for users, writes, versions as arguments, and parts of suggested
// commands. The subpackages make the decisions of commands, without flags or a terminal.
package operations
