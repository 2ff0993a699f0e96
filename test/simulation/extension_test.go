// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"strings"
	"testing"
)

func TestExtensionRuns(t *testing.T) {
	r := testRunner(t).ForExtensions()
	logs := map[uint64]string{}
	for _, seed := range []uint64{3, 3} {
		result, err := r.Run(seed, true)
		if err != nil || result.Violation != nil || !strings.Contains(result.Log, "allows AfterClusterUpgrade") {
			t.Fatalf("%v\n%s", err, result)
		}
		if logs[seed] = cmp.Or(logs[seed], result.Log); logs[seed] != result.Log {
			t.Errorf("two runs of seed %d differ", seed)
		}
	}
}
