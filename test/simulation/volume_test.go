// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/volumes"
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
