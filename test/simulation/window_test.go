// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

// An update breaks a machine in the short window. All machines must be available again before the next one.
func TestCorrectionBetweenWindows(t *testing.T) {
	r, kind := setUp(t, "windows")
	for _, group := range []int{updates.InControlPlane, updates.InWorkers} {
		result := r.RunScenario(kind, 1, core.Scenario{Start: core.Small, Steps: []core.Step{
			core.At(0, updates.OnlyStep, 0, group),
			core.At(10, "the user sets a flag with which the rollback fails too, and corrects it", 45*time.Minute, group),
		}}, true)
		if result.Violation != nil || !strings.Contains(result.Log, "at step Failed") {
			t.Error(result)
		}
	}
}
