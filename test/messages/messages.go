// SPDX-License-Identifier: Apache-2.0

// Package messages checks that no decision of a controller depends on the text of a message.
package messages

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// SampleRate is the inverse of the share of plans that Checked checks in a run.
const SampleRate = 16

// Checked adds an invariant to a controller: its decisions must not depend on any text for people.
// It plans again with a snapshot in which all messages are replaced, and compares the plans.
func Checked[Snapshot, Status any](c engine.Controller[Snapshot, Status], sampleRate int) engine.Controller[Snapshot, Status] {
	others, plans := c.Invariants, 0
	c.Invariants = func(s Snapshot, decided plan.Plan[Status]) []string {
		var violations []string
		if others != nil {
			violations = others(s, decided)
		}
		if plans++; plans%sampleRate != 0 {
			return violations
		}
		if difference := Difference(c.Name, c.Kind.Kind, s, decided, c.Plan); difference != "" {
			violations = append(violations, difference)
		}
		return violations
	}
	return c
}

// Difference plans for a snapshot with scrambled messages, and is empty if that gives the same decision.
func Difference[Snapshot, Status any](controller, kind string, s Snapshot, decided plan.Plan[Status], decide func(Snapshot) plan.Plan[Status]) string {
	r := &rewording{controller: controller, kind: kind, copies: map[any]reflect.Value{}}
	reworded, _ := r.copy(reflect.ValueOf(&s).Elem()).Interface().(Snapshot)
	if difference := decisionDifference(decided, decide(reworded)); difference != "" {
		return "the decision depends on the text of a message: with other messages, " + difference
	}
	return ""
}

// Scrambled returns a copy with other messages, except in objects of the foreign kinds.
func Scrambled[T any](value T, foreign map[string]bool) T {
	r := &rewording{foreign: foreign, copies: map[any]reflect.Value{}}
	scrambled, _ := r.copy(reflect.ValueOf(&value).Elem()).Interface().(T)
	return scrambled
}

// decisionDifference compares two plans except for their messages, and returns "" if they are equal.
func decisionDifference[Status any](want, got plan.Plan[Status]) string {
	wantActions, gotActions := withoutConditionUpdates(want.Actions), withoutConditionUpdates(got.Actions)
	if len(wantActions) == 0 && len(want.Actions) > 0 || len(gotActions) == 0 && len(got.Actions) > 0 {
		return "" // the conditions are updated first, and the next plan decides
	}
	if want.Outcome.Kind != got.Outcome.Kind || want.Outcome.Reason != got.Outcome.Reason || want.Outcome.Awaited != got.Outcome.Awaited {
		return fmt.Sprintf("the outcome is %s %s instead of %s %s", got.Outcome.Kind, got.Outcome.Reason, want.Outcome.Kind, want.Outcome.Reason)
	}
	if !want.Recheck.Equal(got.Recheck) {
		return fmt.Sprintf("the recheck is at %s instead of %s", got.Recheck, want.Recheck)
	}
	if len(wantActions) != len(gotActions) {
		return fmt.Sprintf("the actions are %v instead of %v", gotActions, wantActions)
	}
	for i, action := range wantActions {
		if path := textDifference(jsonValue(action), jsonValue(gotActions[i]), ""); path != "" {
			return fmt.Sprintf("the action %q differs at %s", action, path)
		}
	}
	if path := textDifference(jsonValue(want.Status), jsonValue(got.Status), ""); path != "" {
		return "the status differs at " + path
	}
	return ""
}

// withoutConditionUpdates leaves out updates of conditions on other objects, and of the progress of an update. They may quote a message, so that
// another message leads to an update.
func withoutConditionUpdates(actions []plan.Action) []plan.Action {
	return slices.DeleteFunc(slices.Clone(actions), func(action plan.Action) bool {
		apply, ok := action.(plan.Apply)
		return ok && apply.Subresource == "status" || action.GetReason() == inplace.DetailReason
	})
}

func jsonValue(object any) (value any) {
	raw, err := json.Marshal(object)
	if err == nil {
		err = json.Unmarshal(raw, &value)
	}
	if err != nil {
		return err.Error()
	}
	return value
}

// textDifference returns the path of the first difference between two JSON values. Texts may differ if they
// are messages or contain one.
func textDifference(want, got any, path string) string {
	switch want := want.(type) {
	case map[string]any:
		other, _ := got.(map[string]any)
		if len(want) != len(other) {
			return path + ": another number of elements"
		}
		for name, value := range want {
			if name == "message" || name == "Reason" {
				continue // the latter belongs to an action
			}
			if difference := textDifference(value, other[name], path+"."+name); difference != "" {
				return difference
			}
		}
	case []any:
		other, _ := got.([]any)
		if len(want) != len(other) {
			return path + ": another number of elements"
		}
		for i, value := range want {
			if difference := textDifference(value, other[i], fmt.Sprintf("%s[%d]", path, i)); difference != "" {
				return difference
			}
		}
	default:
		if text, _ := got.(string); want != got && !strings.Contains(text, rewordedPrefix) {
			return fmt.Sprintf("%s: %v instead of %v", path, got, want)
		}
	}
	return ""
}
