// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/upgrade"
	"github.com/slipway-project/slipway/internal/simulate"
)

// ForecastUpgrade returns the effects of the edits of one cluster, written at once.
func (p Planner) ForecastUpgrade(ctx context.Context, cluster *clusterv1.Cluster, edits upgrade.Plan) (simulate.Forecast, error) {
	// A manager without fields removes none.
	p.only, p.FieldManager, p.ForceConflicts = client.ObjectKeyFromObject(cluster), "slipway-forecast", true
	p.keepRevision = cluster.Annotations[topology.RevisionAnnotation] != ""
	p.withoutWarnings = true
	var writes []Write
	for _, object := range edits.Objects() {
		writes = append(writes, Write{Object: object, Position: object.GetName()})
	}
	proposal, err := p.Plan(ctx, writes)
	if err != nil {
		return simulate.Forecast{}, err
	}
	return proposal.Forecast, nil
}
