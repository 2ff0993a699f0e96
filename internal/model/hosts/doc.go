// SPDX-License-Identifier: Apache-2.0

// Package hosts has the rules for machines that exist already: what is wrong with a host, which Hosts fit a machine, and which of
// them it gets. Controllers, commands and forecasts share them.
package hosts
