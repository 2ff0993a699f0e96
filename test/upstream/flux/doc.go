// SPDX-License-Identifier: Apache-2.0

// Package flux lets the library with which Flux applies objects manage clusters in memory. Run it with: make e2e-flux
package flux
