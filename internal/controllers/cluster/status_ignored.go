// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// fieldsIgnoredCondition names the fields without effect in the objects of a Cluster, each with one object that has it. It
// returns no condition if there are none.
func fieldsIgnoredCondition(s state) []metav1.Condition {
	examples := map[string]string{}
	collect := func(owner, name string, spec *clusterv1.MachineSpec, all []metav1.Condition) {
		for _, condition := range all {
			sentence, found := machines.IgnoredFields(condition)
			if !found {
				continue
			}
			part := spec.InfrastructureRef.Kind
			if condition.Type == clusterv1.BootstrapConfigReadyCondition {
				part = spec.Bootstrap.ConfigRef.Kind
			}
			if example := part + " of " + owner + " " + name; examples[sentence] == "" || example < examples[sentence] {
				examples[sentence] = example
			}
		}
	}
	for _, machine := range s.Machines {
		collect(machineKind.Kind, machine.Name, &machine.Spec, machine.Status.Conditions)
	}
	for _, pool := range s.Pools {
		collect(poolKind.Kind, pool.Name, &pool.Spec.Template.Spec, pool.Status.Conditions)
	}
	var lines []string
	if _, message := fixedProblem(s); message != "" {
		lines = append(lines, message)
	}
	for _, sentence := range slices.Sorted(maps.Keys(examples)) {
		lines = append(lines, examples[sentence]+": "+sentence)
	}
	if len(lines) == 0 {
		return nil
	}
	const most = 5
	return []metav1.Condition{conditions.True(clusterv1.FieldsIgnoredCondition, "NoEffect", plan.JoinFirst(lines, most, "\n"))}
}
