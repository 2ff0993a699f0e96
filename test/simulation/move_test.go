// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestMoveScenarios(t *testing.T) {
	r := testRunner(t).ForMoves()
	for name, scenario := range moveScenarios {
		result, err := r.run(1, scenario.start, scenario.steps, true)
		if err != nil || result.Violation != nil || !strings.Contains(result.Log, "B is responsible now") {
			t.Errorf("%s: %v\n%s", name, err, result)
		}
	}
}

func TestMoveSeeds(t *testing.T) {
	r := testRunner(t).ForMoves()
	for _, seed := range []uint64{
		171, // an invariant counted paused clusters as changing
		962, // the topology controller created an object again after the move had deleted it
	} {
		if result, err := r.Run(seed, false); err != nil || result.Violation != nil {
			t.Errorf("seed %d: %v\n%s", seed, err, result)
		}
	}
}

func TestMoveRunsAreDeterministic(t *testing.T) {
	r := testRunner(t).ForMoves()
	var logs [2]string
	for i := range logs {
		for _, seed := range []uint64{1, 2} {
			result, err := r.Run(seed, true)
			if err != nil {
				t.Fatal(err)
			}
			logs[i] += result.String()
		}
	}
	if diff := cmp.Diff(logs[0], logs[1]); diff != "" || !strings.Contains(logs[0], "B is responsible now") {
		t.Errorf("two runs of one seed differ, or move nothing:\n%s", diff)
	}
}
