// SPDX-License-Identifier: Apache-2.0

// Package pivot makes a workload cluster the management cluster of itself and of all other clusters (docs/adr/0048-pivot.md).
//
// It keeps no state of its own. Each step before the move can be repeated, and package move continues the rest.
package pivot
