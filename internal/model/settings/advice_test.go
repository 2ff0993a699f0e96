// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"testing"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

func TestAdviceWarnsOfSharedSettings(t *testing.T) {
	known := make([]configv1.ClusterSettings, 2)
	known[0].Name, known[0].Spec.ClusterName = "own", "c"
	known[1].Name, known[1].Spec.Priority = "all", new(int32(7))
	for source, want := range map[string]string{
		"ClusterSettings/own":    "ClusterSettings/own",
		"ClusterSettings/all":    "ClusterSettings with clusterName: c and a priority above 7 (or in ClusterSettings/all, for all clusters that it selects)",
		"ClusterSettings/unread": "ClusterSettings/unread (if other clusters share it: in ClusterSettings with clusterName: c and a higher priority)",
		"ClusterClass/a":         "ClusterSettings with clusterName: c",
	} {
		cluster := &clusterv1.Cluster{}
		cluster.Name = "c"
		record := Values{effective.Addons: {"storage", source}, effective.Policies: {"true", "ClusterSettings/all"}}
		if got := PlaceOf(known, record.On(cluster), effective.Addons); got != want {
			t.Errorf("a value of %s: got %q, want %q", source, got, want)
		}
	}
}
