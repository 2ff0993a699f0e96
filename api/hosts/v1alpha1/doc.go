// SPDX-License-Identifier: Apache-2.0

// Package v1alpha1 owns the wire types of group infrastructure.slipway.dev, the provider for Linux machines that exist already: Host,
// HostCluster, HostMachine and their templates. It holds data only.
//
// +kubebuilder:object:generate=true
// +groupName=infrastructure.slipway.dev
package v1alpha1
