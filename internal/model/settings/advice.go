// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"fmt"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// PlaceOf names the ClusterSettings in which a user changes a field of this Cluster and no other. It is empty if advice has to name a command
// instead: no file describes the Cluster, or an annotation of it overrides the field. known is nil for a caller that has not read the settings.
func PlaceOf(known []configv1.ClusterSettings, cluster *clusterv1.Cluster, field string) string {
	recorded := Recorded(cluster)
	hasFile := builtin.ClassOf(cluster) != ""
	for _, value := range recorded {
		hasFile = hasFile || value.Object() != ""
	}
	value, own := recorded[field], "ClusterSettings with clusterName: "+cluster.Name
	switch source := named(known, value.Object()); {
	case !hasFile || effective.Of(cluster).Texts()[field].Annotated:
		return ""
	case value.Object() == "":
		return own
	case source == nil:
		return fmt.Sprintf("%s (if other clusters share it: in %s and a higher priority)", value.Source, own)
	case source.Spec.ClusterName == "":
		return fmt.Sprintf("%s and a priority above %d (or in %s, for all clusters that it selects)", own, priority(source), value.Source)
	}
	return value.Source
}
