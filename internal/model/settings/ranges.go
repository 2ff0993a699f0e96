// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"bytes"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// RangesManager owns the defaults in spec.clusterNetwork.
var RangesManager = plan.FieldManager("cluster-settings")

// LacksRanges reports whether a Cluster of a built-in class still needs defaults in spec.clusterNetwork.
func LacksRanges(cluster *clusterv1.Cluster) bool {
	return builtin.ClassOf(cluster) != "" && !equality.Semantic.DeepEqual(WithRanges(cluster), cluster.Spec.ClusterNetwork)
}

// WithRanges returns spec.clusterNetwork with the defaults of a built-in class. A running Cluster gets a default only if its nodes have that value.
func WithRanges(cluster *clusterv1.Cluster) clusterv1.ClusterNetwork {
	network := cluster.Spec.ClusterNetwork
	if builtin.ClassOf(cluster) == "" {
		return network
	}
	defaults, isNew := builtin.Network(cluster), IsNew(cluster)
	record, _ := fixed.Of(cluster)
	if len(network.Pods.CIDRBlocks) == 0 && (isNew || slices.Equal(record.Network.Pods.CIDRBlocks, defaults.Pods.CIDRBlocks)) {
		network.Pods = defaults.Pods
	}
	if len(network.Services.CIDRBlocks) == 0 && (isNew || slices.Equal(record.Network.Services.CIDRBlocks, defaults.Services.CIDRBlocks)) {
		network.Services = defaults.Services
	}
	// The derived port follows a corrected endpointPort until the endpoint is in use.
	isOpen := isNew && builtin.IsCurrent(cluster) && (network.APIServerPort == 0 || !cluster.Spec.ControlPlaneEndpoint.IsValid() && hasDerivedPort(cluster))
	if isOpen || network.APIServerPort == 0 && record.Network.APIServerPort == defaults.APIServerPort {
		network.APIServerPort = defaults.APIServerPort
	}
	return network
}

func hasDerivedPort(cluster *clusterv1.Cluster) bool {
	return len(cluster.ManagedFields) > 0 && !slices.ContainsFunc(cluster.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager != RangesManager && owns(entry, "apiServerPort")
	})
}

// RangesToRelease returns the position of RangesManager in the managed fields, if it should give up the defaults; otherwise -1. While it owns them,
// server-side apply of other ranges has a conflict, and its revert leaves null, which the API server refuses. The release waits for the end of
// the creation, during which the positions change, unless a manifest has ranges already.
func RangesToRelease(cluster *clusterv1.Cluster) int {
	if IsNew(cluster) && !slices.ContainsFunc(cluster.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationApply && owns(entry, "clusterNetwork")
	}) {
		return -1
	}
	return slices.IndexFunc(cluster.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == RangesManager && owns(entry, "clusterNetwork")
	})
}

func owns(entry metav1.ManagedFieldsEntry, field string) bool {
	return entry.FieldsV1 != nil && bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:`+field+`"`))
}
