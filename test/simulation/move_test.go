// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"
)

func TestMoveScenarios(t *testing.T) {
	r, kind := setUp(t, "moves")
	for name, scenario := range kind.Scenarios {
		result := r.RunScenario(kind, 1, scenario, true)
		if result.Violation != nil || !strings.Contains(result.Log, "B is responsible now") {
			t.Errorf("%s:\n%s", name, result)
		}
	}
}
