// SPDX-License-Identifier: Apache-2.0

// Package foreign recognizes the messages of other programs, and of older versions of Slipway. It has one file for each source.
//
// No other package searches or compares a message (TestNoCodeParsesMessages): Slipway's own facts have a type, a reason or a field.
// The package is pure and imports nothing of Slipway, so every layer may use it.
package foreign
