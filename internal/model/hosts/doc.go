// SPDX-License-Identifier: Apache-2.0

// Package hosts has the rules for machines that exist already: the checks of a host, the requirements of a machine, and the
// choice of its Host. Controllers, commands and forecasts share them.
package hosts
