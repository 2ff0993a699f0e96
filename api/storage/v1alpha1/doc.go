// SPDX-License-Identifier: Apache-2.0

// Package v1alpha1 owns the wire types of group storage.slipway.dev, for the local volumes of workload clusters. It holds data only.
//
// +kubebuilder:object:generate=true
// +groupName=storage.slipway.dev
package v1alpha1
