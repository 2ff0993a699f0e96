// SPDX-License-Identifier: Apache-2.0

package rotating

import (
	"fmt"
	"maps"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// ManualTasks names the Machines that the user has to replace.
func ManualTasks(tree clustertree.Tree) []string {
	names := map[string][]string{}
	for _, machine := range tree.Machines {
		if task := authorities.ManualTask(&machine, tree.MachineSets, tree.MachineDeployments); task != "" {
			names[task] = append(names[task], machine.Name)
		}
	}
	var notes []string
	for _, task := range slices.Sorted(maps.Keys(names)) {
		notes = append(notes, fmt.Sprintf("No controller replaces %s. Steps 2 and 4 wait for you: %s.", plan.JoinFirst(names[task], 3, ", "), task))
	}
	return notes
}

// Steps returns the progress of one request.
func Steps(cluster *clusterv1.Cluster, request string) []diagnosis.Step {
	progress, _ := authorities.ProgressOf(cluster) // the condition reports the error
	detail := "no controller has started the rotation yet"
	if held := outcomes.Of(cluster.Status.Conditions, "authorityrotation"); held != nil {
		detail = held.Message // unlike the condition, it does not repeat the title
	} else if condition := conditions.Find(cluster.Status.Conditions, clusterv1.RotatingAuthoritiesCondition); condition != nil {
		detail = condition.Message
	}
	var list []diagnosis.Step
	for i, one := range authorities.Steps() {
		list = append(list, diagnosis.Step{Title: one.Title, Done: progress.Request == request && (progress.Step == 0 || progress.Step > i+1), Detail: detail})
	}
	return list
}
