// SPDX-License-Identifier: Apache-2.0

// Package long marks the cases on servers and containers that the shards of test/checks.yaml run. CI runs one short case of each feature.
package long

import (
	"os"
	"testing"
)

// Variable enables the long cases.
const Variable = "SLIPWAY_TEST_LONG"

// Case skips a test unless Variable is set. CI fails if no shard names it.
func Case(t testing.TB) {
	t.Helper()
	if os.Getenv(Variable) == "" {
		t.Skipf("a long case: run its shard of make e2e-long, or set %s=1", Variable)
	}
}
