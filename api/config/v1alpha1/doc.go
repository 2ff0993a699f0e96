// SPDX-License-Identifier: Apache-2.0

// Package v1alpha1 owns the wire types of group config.slipway.dev, for the settings of workload clusters. It holds data only.
//
// +kubebuilder:object:generate=true
// +groupName=config.slipway.dev
package v1alpha1
