// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"
)

func TestRestoreScenarios(t *testing.T) {
	r, kind := setUp(t, "restores")
	for name, scenario := range restoreScenarios {
		want := "at step Done, unattended: false"
		if name == defragmentationScenario {
			want = "defragment member"
		} else if strings.HasPrefix(name, "unattended") {
			want = "at step Done, unattended: true"
		}
		result := r.run(kind, 1, scenario, true)
		if result.Violation != nil || !strings.Contains(result.Log, want) {
			t.Errorf("%s: want %q:\n%s", name, want, result)
		}
	}
}
