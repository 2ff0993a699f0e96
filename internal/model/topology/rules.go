// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"reflect"
	"strings"
)

// RulesAnnotation on a control plane states the rules by which the patches of its Cluster are evaluated. Rules 2 are those of
// Cluster API. In rules 1, the metadata in builtin has only the labels and annotations of the class and the topology, enabledIf
// must give exactly "true", a whole number is no float64, a missing variable in a template is an error, and a control plane of the
// older contract gets no taints and readiness gates. Without machineInfrastructure, none gets these or timeouts.
const RulesAnnotation = "slipway.dev/patch-rules"

const currentRules = "2"

// Compute returns the desired objects. The error names all invalid variables, or the first invalid patch.
//
// A Cluster that was created by rules 1 keeps them as long as they give other objects, because these would replace its machines.
func Compute(input Input) (Objects, error) {
	objects, err := computeByRules(input, false)
	if mayHaveEarlierRules(input) {
		existing := input.Existing.ControlPlane
		earlier, earlierErr := computeByRules(input, true)
		advice := fmt.Sprintf("this Cluster keeps the patch rules with which it was created; to get the results of Cluster API, which may replace machines: kubectl annotate -n %s %s/%s %s=%s",
			existing.GetNamespace(), strings.ToLower(existing.GetKind()), existing.GetName(), RulesAnnotation, currentRules)
		switch {
		case earlierErr != nil && err == nil:
			return earlier, fmt.Errorf("%w; %s", earlierErr, advice)
		case earlierErr != nil:
			return earlier, earlierErr
		case err != nil || !earlier.equal(objects):
			earlier.Warnings = append(earlier.Warnings, advice)
			return earlier, nil
		}
	}
	if err == nil {
		Annotate(objects.ControlPlane, RulesAnnotation, currentRules)
	}
	return objects, err
}

func mayHaveEarlierRules(input Input) bool {
	existing := input.Existing.ControlPlane
	return existing != nil && SpecHash(existing.Unstructured) != "" && existing.GetAnnotations()[RulesAnnotation] != currentRules
}

func (o Objects) equal(other Objects) bool {
	return reflect.DeepEqual([]any{o.Infrastructure, o.ControlPlaneMachines, o.ControlPlane, o.Workers}, []any{other.Infrastructure, other.ControlPlaneMachines, other.ControlPlane, other.Workers})
}
