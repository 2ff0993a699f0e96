// SPDX-License-Identifier: Apache-2.0

// Package v1alpha1 owns the wire types of group etcd.slipway.dev, for the etcd of workload clusters. It holds data only.
//
// +kubebuilder:object:generate=true
// +groupName=etcd.slipway.dev
package v1alpha1
