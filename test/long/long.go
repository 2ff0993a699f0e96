// SPDX-License-Identifier: Apache-2.0

// Package long marks the cases on servers and containers that the shards of test/checks.yaml run. CI runs one short case of each feature.
package long

import (
	"os"
	"testing"
)

// Variable enables the long cases.
const Variable = "SLIPWAY_TEST_LONG"

// Enabled reports whether the long cases run.
func Enabled() bool { return os.Getenv(Variable) != "" }

// Case skips a test unless they do. CI fails if no shard names it.
func Case(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skipf("a long case: run its shard of make e2e-long, or set %s=1", Variable)
	}
}
