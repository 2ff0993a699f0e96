// SPDX-License-Identifier: Apache-2.0

// Package contract reads and creates the objects of providers by the field paths of the provider contract, and not by
// Go types of a provider. It supports the contract versions v1beta2 and v1beta1.
//
// It is pure: it accesses no server, and decides nothing.
package contract
