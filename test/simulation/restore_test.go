// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRestoreScenarios(t *testing.T) {
	r := testRunner(t).ForRestores()
	for name, scenario := range restoreScenarios {
		want := "at step Done, unattended: false"
		if name == defragmentationScenario {
			want = "defragment member"
		} else if strings.HasPrefix(name, "unattended") {
			want = "at step Done, unattended: true"
		}
		result, err := r.run(1, scenario.start, scenario.steps, true)
		if err != nil || result.Violation != nil || !strings.Contains(result.Log, want) {
			t.Errorf("%s: want %q: %v\n%s", name, want, err, result)
		}
	}
}

// The user scales the workers down during the restore.
func TestDeploymentsActFirstAfterRestore(t *testing.T) {
	if result, err := testRunner(t).ForRestores().Run(27, true); err != nil || result.Violation != nil {
		t.Errorf("%v\n%s", err, result)
	}
}

func TestRestoreRunsAreDeterministic(t *testing.T) {
	r := testRunner(t).ForRestores()
	var logs [2]string
	for i := range logs {
		result, err := r.Run(1, true)
		if err != nil {
			t.Fatal(err)
		}
		logs[i] = result.String()
	}
	if diff := cmp.Diff(logs[0], logs[1]); diff != "" || !strings.Contains(logs[0], "at step Done") {
		t.Errorf("two runs of one seed differ, or restore nothing:\n%s", diff)
	}
}
