// SPDX-License-Identifier: Apache-2.0

// Package v1alpha1 owns the wire types of group addons.cluster.x-k8s.io, version v1alpha1: HelmChartProxy and HelmReleaseProxy, in the
// format of Cluster API's add-on provider for Helm. It holds data only.
//
// +kubebuilder:object:generate=true
// +groupName=addons.cluster.x-k8s.io
package v1alpha1
