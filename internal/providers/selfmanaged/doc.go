// SPDX-License-Identifier: Apache-2.0

// Package selfmanaged names the Cluster in which the controllers run, if they also manage it (docs/adr/0048-pivot.md). The providers
// give each new control plane of that Cluster the controllers' image, because it may reach no registry.
package selfmanaged
