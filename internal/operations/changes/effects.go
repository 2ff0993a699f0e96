// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/changes/gitops"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// machinesShown limits the names in a sentence.
const machinesShown = 5

// EffectsOf sums up the work that a merge patch of an object would start in its cluster, with the losses. It is for commands that release
// work which their arguments do not name. The result is empty if no running machine is affected.
func (p Planner) EffectsOf(ctx context.Context, cluster *clusterv1.Cluster, object *unstructured.Unstructured, patch map[string]any) ([]string, error) {
	p = p.ForCluster(cluster)
	p.Client = gitops.WithWarnings(p.Client, func(string) {}) // the command's own write warns
	p.CheckImages, p.Charts = func(context.Context, *forecast.Forecast) {}, forecast.ChartTools{}
	write := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(patch)}
	write.SetGroupVersionKind(object.GroupVersionKind())
	write.SetNamespace(object.GetNamespace())
	write.SetName(object.GetName())
	proposal, err := p.Plan(ctx, []Write{{Object: write, Position: object.GetName(), edited: object}})
	if err != nil {
		return nil, err
	}
	return summaryOf(proposal.Forecast), nil
}

func summaryOf(predicted forecast.Forecast) (lines []string) {
	if deleted := predicted.DeletedMachines; len(deleted) > 0 {
		lines = append(lines, fmt.Sprintf("The controllers drain and delete %s (%s), and create %d.",
			phrase.Plural(len(deleted), "Machine"), plan.JoinFirst(deleted, machinesShown, ", "), predicted.NewMachines))
	}
	var updated []string
	for _, way := range predicted.Ways {
		if way.InPlace && !slices.Contains(updated, way.Object) {
			updated = append(updated, way.Object)
		}
	}
	if len(updated) > 0 {
		lines = append(lines, fmt.Sprintf("The controllers update in place: %s.", plan.JoinFirst(updated, machinesShown, ", ")))
	}
	lines = slices.Concat(lines, predicted.Losses, predicted.StuckDrains)
	if predicted.IncompleteReason != "" {
		lines = append(lines, "More may follow, because the forecast is incomplete: "+predicted.IncompleteReason+".")
	}
	return lines
}
