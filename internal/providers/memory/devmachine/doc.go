// SPDX-License-Identifier: Apache-2.0

// Package devmachine starts the components of a DevMachine in memory, each after the duration in the
// specification.
//
// It decides when a component starts. Package clusters simulates the components.
package devmachine
