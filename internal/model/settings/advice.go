// SPDX-License-Identifier: Apache-2.0

package settings

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// PlaceOf names the ClusterSettings in which a user changes a field of a Cluster. It is empty if advice has to name a command instead: no
// file describes the Cluster, or an annotation of it overrides the field.
func PlaceOf(cluster *clusterv1.Cluster, field string) string {
	recorded := Recorded(cluster)
	hasFile := builtin.ClassOf(cluster) != ""
	for _, value := range recorded {
		hasFile = hasFile || value.Object() != ""
	}
	switch {
	case !hasFile || effective.Of(cluster).Texts()[field].Annotated:
		return ""
	case recorded[field].Object() != "":
		return recorded[field].Source
	}
	return "the ClusterSettings of Cluster " + cluster.Name
}
