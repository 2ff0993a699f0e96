// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/transfers"
)

// The invariants also hold if the user has to give up all data. So each scenario names its number of consents.
func TestVolumeScenarios(t *testing.T) {
	consents := map[string]int{
		"a half-done rollout ends in place": 1, "a half-done rollout is undone": 1, "a worker with a volume dies": 1,
		"a volume follows the consent and the deletion": 2,
	}
	r, kind := setUp(t, "volumes")
	for name, scenario := range kind.Scenarios {
		result := r.RunScenario(kind, 1, scenario, true)
		given := strings.Count(result.Log, volumes.ConsentAnnotation+" is")
		if result.Violation != nil || given != consents[name] || !strings.Contains(result.Log, "gets the volume") {
			t.Errorf("%s: %d consents, want %d:\n%s", name, given, consents[name], result)
		}
	}
}

// A task that fails keeps the invariants too, so each kill must meet its step, and one of the controllers must not end the move.
func TestKillsInEachStepOfAMove(t *testing.T) {
	r, kind := setUp(t, "transfers")
	for choice := range len(transfers.Victims) * len(transfers.Moments) {
		steps := []core.Step{core.At(59, transfers.KillStep, 0, choice), core.At(60, transfers.MoveStep, 0, 0)}
		result := r.RunScenario(kind, 1, core.Scenario{Start: core.Small, Steps: steps}, true)
		if result.Violation != nil || !strings.Contains(result.Log, "meets the step") ||
			choice < len(transfers.Moments) && !strings.Contains(result.Log, "task-1 is Succeeded") {
			t.Errorf("choice %d:\n%s", choice, result)
		}
	}
}

// A task that is blocked or fails keeps the invariants too.
func TestTasksSucceedWithoutAKubelet(t *testing.T) {
	r, kind := setUp(t, "transfers")
	result := r.RunScenario(kind, 1, kind.Scenarios["tasks need no kubelet"], true)
	if result.Violation != nil || strings.Count(result.Log, "the agent ends the containers") != 3 || strings.Contains(result.Log, " is Reverting") {
		t.Error(result)
	}
}
