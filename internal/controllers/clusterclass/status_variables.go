// SPDX-License-Identifier: Apache-2.0

package clusterclass

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

// discovered returns the last known variables while an extension does not answer.
func discovered(s Snapshot) topology.Discovered {
	if s.Variables.OK() {
		return s.Variables.Value
	}
	return topology.ReportedVariables(s.Class)
}

func statusVariables(s Snapshot) (shown []clusterv1.ClusterClassStatusVariable) {
	positions := map[string]int{}
	add := func(from string, variables []clusterv1.ClusterClassVariable) {
		for _, variable := range variables {
			if _, exists := positions[variable.Name]; !exists {
				positions[variable.Name] = len(shown)
				shown = append(shown, clusterv1.ClusterClassStatusVariable{Name: variable.Name, DefinitionsConflict: new(false)})
			}
			one := &shown[positions[variable.Name]]
			one.Definitions = append(one.Definitions, clusterv1.ClusterClassStatusVariableDefinition{
				From: from, Required: variable.Required, DeprecatedV1Beta1Metadata: variable.DeprecatedV1Beta1Metadata, Schema: variable.Schema,
			})
		}
	}
	add(topology.InlineVariables, s.Class.Spec.Variables)
	external := discovered(s)
	for _, patch := range s.Class.Spec.Patches {
		add(patch.Name, external[patch.Name])
	}
	return shown
}

func variablesCondition(s Snapshot, problem error) metav1.Condition {
	switch observed := conditions.Find(s.Class.Status.Conditions, clusterv1.VariablesReadyCondition); {
	case problem != nil:
		return conditions.False(clusterv1.VariablesReadyCondition, clusterv1.VariableDiscoveryFailedReason, problem.Error())
	case !s.Variables.Pending:
		return conditions.True(clusterv1.VariablesReadyCondition, clusterv1.VariablesReadyReason, "")
	case observed != nil && observed.ObservedGeneration == s.Class.Generation: // the process has started again
		return *observed
	default:
		return conditions.Unknown(clusterv1.VariablesReadyCondition, runtimev1.WaitingForExtensionReason, hooks.ErrPending.Error())
	}
}
