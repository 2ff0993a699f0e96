// SPDX-License-Identifier: Apache-2.0

// Package long marks the tests that quicker runs leave out.
package long

import (
	"os"
	"testing"
)

// Variable enables the long cases.
const Variable = "SLIPWAY_TEST_LONG"

// Case skips a further case of a feature on servers or containers unless Variable is set. The full tier fails if no shard names it.
func Case(t testing.TB) {
	t.Helper()
	if os.Getenv(Variable) == "" {
		t.Skipf("a long case: run its shard of make e2e-long, or set %s=1", Variable)
	}
}

// Benchmark skips a test that only measures, unless Variable is set, as its target of the Makefile does. It belongs to no shard.
func Benchmark(t testing.TB, target string) {
	t.Helper()
	if os.Getenv(Variable) == "" {
		t.Skip("a benchmark: run make " + target)
	}
}

// Scenario skips a test in make test and the gate. make test-all and the full tier run it.
func Scenario(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("a long scenario: run make test-all")
	}
}
