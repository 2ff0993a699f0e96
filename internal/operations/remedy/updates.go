// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// forUpdate handles updates in place; nil for other causes. Users choose them to keep data, so it suggests no deletion.
func (a Advisor) forUpdate(cause diagnosis.Problem) []Suggestion {
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	if machine := diagnosis.StoppedMachine(a.Tree, cause.Condition); machine != nil {
		text := "correct the spec or undo the change, which reaches this Machine first; or remove the cause and try again:"
		if inplace.RecordOf(machine).Step == inplace.Unknown {
			text = "leave the spec as it is, and update the machine again; if the strategy is Replace, it is replaced:"
		}
		return []Suggestion{
			advice(text),
			run("kubectl annotate machine.%s %s%s --overwrite %s", clusterv1.GroupVersion.Group, machine.Name, namespace,
				inplace.RetryAnnotation+"="+inplace.RecordOf(machine).ID),
		}
	}
	if cause.NeedsAction && strings.Contains(cause.Condition.Message, inplace.StrategyAnnotation) && cause.Condition.Type == clusterv1.RollingOutCondition {
		edited := cause.Object
		if _, ofClass := cause.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; ofClass && a.Tree.Cluster != nil {
			edited = clustertree.OfCluster(a.Tree.Cluster)
		}
		if _, invalid := inplace.StrategyOf(a.userManagedObject(cause.Object)); invalid != nil {
			return []Suggestion{advice("correct the annotation that the root cause names:"), a.edit(edited)}
		}
		return []Suggestion{advice("undo the change, or choose another strategy; a replaced machine loses the data on its disks:"), a.edit(edited)}
	}
	if cause.Condition.Type == clusterv1.UpdatingCondition && inplace.RecordOf(cause).Step == inplace.Draining {
		return append([]Suggestion{advice("the pods must leave the node first; often a PodDisruptionBudget prevents that:")},
			a.runInWorkload("get poddisruptionbudgets --all-namespaces")...)
	}
	return nil
}
