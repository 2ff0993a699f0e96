// SPDX-License-Identifier: Apache-2.0

// Package v1alpha1 owns the wire types of group maintenance.slipway.dev, for planned work on workload clusters. It holds data only.
//
// +kubebuilder:object:generate=true
// +groupName=maintenance.slipway.dev
package v1alpha1
