// SPDX-License-Identifier: Apache-2.0

// Package v1beta2 owns the wire types of group runtime.cluster.x-k8s.io, version v1beta2: ExtensionConfig.
//
// +kubebuilder:object:generate=true
// +groupName=runtime.cluster.x-k8s.io
package v1beta2
