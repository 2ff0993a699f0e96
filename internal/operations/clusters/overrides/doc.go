// SPDX-License-Identifier: Apache-2.0

// Package overrides moves the values of a cluster's annotations into ClusterSettings, without changing a value in effect.
package overrides
