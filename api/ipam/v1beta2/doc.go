// SPDX-License-Identifier: Apache-2.0

// Package v1beta2 owns the wire types of group ipam.cluster.x-k8s.io, version v1beta2: IPAddressClaim and IPAddress.
// Infrastructure providers create the claims, and IPAM providers the addresses; Slipway only serves the kinds.
//
// +kubebuilder:object:generate=true
// +groupName=ipam.cluster.x-k8s.io
package v1beta2
