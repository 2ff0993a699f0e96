// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/simulation/core"
)

// A user who tries every advice also gets out of a wait that should not exist. So each scenario names lines of its log, in their order, that must
// come without the help of the user.
func TestMixedScenarios(t *testing.T) {
	const failed, answers, cured = "at step Failed", "the workload cluster answers", "flag:corrected file: command:}"
	unaided := map[string][]string{
		"the API server exits behind the point of no return": {failed},
		"a flag is corrected without an API":                 {failed, cured, answers},
		"the snapshot from before the upgrade is restored":   {failed, "returns to {version:" + core.OldVersion, answers, "at step RolledBack"},
		"a flag is corrected during a recovery":              {failed, "restore is at step Starting", cured, answers, "restore is at step Done"},
		"a broken control plane is to be replaced":           {failed, cured, answers, "creates instance"},
		"the only control plane is deleted without an API":   {failed, "slipway recover cluster"},
		"a second member is lost beside a broken one":        {failed, "etcd has lost its quorum", cured, answers, "creates instance"},
		"a correction needs new Machines":                    {failed, "would have to be replaced"},
		"the new programs refuse a flag":                     {"at step RolledBack: the new programs refuse"},
	}
	r, kind := setUp(t, "mixed")
	for name, scenario := range kind.Scenarios {
		result := r.RunScenario(kind, 1, scenario, true)
		rest, _, _ := strings.Cut(result.Log, "the user follows the advice")
		complete := len(unaided[name]) > 0
		for _, line := range unaided[name] {
			_, rest, complete = strings.Cut(rest, line)
		}
		if result.Violation != nil || !complete {
			t.Errorf("%s: want %q:\n%s", name, unaided[name], result)
		}
	}
}
