// SPDX-License-Identifier: Apache-2.0

// Package operations contains the operations of controllers on clusters in memory, as data for plans,
// and the operator that carries them out.
//
// It makes no decisions. It reads bootstrap data to pass it on, and never stores or prints it.
package operations
