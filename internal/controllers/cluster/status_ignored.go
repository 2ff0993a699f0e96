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
	collect := func(owner, name string, all []metav1.Condition) {
		for part, sentence := range machines.IgnoredFields(all) {
			if example := part + " of " + owner + " " + name; examples[sentence] == "" || example < examples[sentence] {
				examples[sentence] = example
			}
		}
	}
	for _, machine := range s.Machines {
		collect(machineKind.Kind, machine.Name, machine.Status.Conditions)
	}
	for _, pool := range s.Pools {
		collect(poolKind.Kind, pool.Name, pool.Status.Conditions)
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
