// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/simulation/restores"
)

func TestRestoreScenarios(t *testing.T) {
	r, kind := setUp(t, "restores")
	for name, scenario := range kind.Scenarios {
		want := "at step Done, unattended: false"
		if name == restores.DefragmentationScenario {
			want = "defragment member"
		} else if strings.HasPrefix(name, "unattended") {
			want = "at step Done, unattended: true"
		}
		result := r.RunScenario(kind, 1, scenario, true)
		if result.Violation != nil || !strings.Contains(result.Log, want) {
			t.Errorf("%s: want %q:\n%s", name, want, result)
		}
	}
}
