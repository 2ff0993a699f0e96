// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"regexp"
	"slices"
)

var camelCase = regexp.MustCompile(`^[A-Z][A-Za-z0-9]*$`)

// Validate returns the rules that a plan violates. The engine rejects a plan with violations.
func Validate[Status any](p Plan[Status]) []string {
	var violations []string
	switch p.Outcome.Kind {
	case Converged, Waiting, Blocked, Acting:
	default:
		violations = append(violations, fmt.Sprintf("outcome kind %q is not one of Converged, Acting, Waiting, Blocked", p.Outcome.Kind))
	}
	if !camelCase.MatchString(p.Outcome.Reason) {
		violations = append(violations, fmt.Sprintf("outcome reason %q is not a CamelCase word", p.Outcome.Reason))
	}
	if p.Outcome.Message == "" && (p.Outcome.Kind == Waiting || p.Outcome.Kind == Blocked) {
		violations = append(violations, fmt.Sprintf("a %s outcome must have a message", p.Outcome.Kind))
	}
	if p.Outcome.Kind == Converged && len(p.Actions) > 0 {
		violations = append(violations, "a converged plan must have no actions")
	}
	if p.Outcome.Kind == Acting && len(p.Actions) == 0 {
		violations = append(violations, "an acting plan must have actions")
	}
	if p.Warning != (Warning{}) && (p.Warning.Message == "" || !camelCase.MatchString(p.Warning.Reason)) {
		violations = append(violations, fmt.Sprintf("the warning %q must have a CamelCase reason and a message", p.Warning))
	}
	if failed := p.Outcome.Failed; failed != (Cause{}) && !camelCase.MatchString(failed.Reason) {
		violations = append(violations, fmt.Sprintf("the reason %q of the failure is not a CamelCase word", failed.Reason))
	}
	type write struct {
		ref  Ref
		verb string
		text string
	}
	planned := map[write]bool{}
	for _, action := range p.Actions {
		violations = append(violations, validateAction(action)...)
		target := action.Target()
		target.UID = ""
		key := write{ref: target, verb: action.Verb(), text: action.String()}
		if apply, ok := action.(Apply); ok {
			// The aspects of a controller state different fields.
			key.text += " " + apply.Aspect
		}
		if planned[key] {
			violations = append(violations, fmt.Sprintf("%s: the plan contains it twice", action))
		}
		planned[key] = true
	}
	return violations
}

func validateAction(action Action) []string {
	var violations []string
	target := action.Target()
	if target.Kind == "" || target.Name == "" {
		violations = append(violations, fmt.Sprintf("%s: the target must have a kind and a name", action))
	}
	if action.GetReason() == "" {
		violations = append(violations, fmt.Sprintf("%s: an action must have a reason", action))
	}
	switch action := action.(type) {
	case Delete:
		if action.Ref.UID == "" {
			violations = append(violations, fmt.Sprintf("%s: a delete must have the UID", action))
		}
	case Patch:
		if !slices.ContainsFunc(action.Operations, func(op PatchOperation) bool { return op.Op == "test" }) {
			violations = append(violations, fmt.Sprintf("%s: a patch must have a test", action))
		}
	case Apply:
		if action.Object.GetUID() == "" && !action.MayCreate {
			violations = append(violations, fmt.Sprintf("%s: an apply to an existing object must have its UID", action))
		}
	}
	return violations
}
