// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"
)

func TestStartScenarios(t *testing.T) {
	r, kind := setUp(t, "starts")
	for name, scenario := range kind.Scenarios {
		result := r.RunScenario(kind, 1, scenario, true)
		moved := strings.Index(result.Log, "B is responsible now")
		startsAtTarget := moved >= 0 && strings.Index(result.Log, "the cluster starts") > moved
		if result.Violation != nil || startsAtTarget != strings.HasSuffix(name, "moves") {
			t.Errorf("%s:\n%s", name, result)
		}
	}
}
