// SPDX-License-Identifier: Apache-2.0

// Package components installs, lists and removes providers from their published manifests, which clusterctl calls
// components. It keeps clusterctl's inventory and labels, so that both tools see the same providers.
//
// Package program runs a provider beside slipway up. See docs/adr/0035-providers.md.
package components
