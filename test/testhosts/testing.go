// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"os"
	"testing"
)

// StartForTest runs hosts in a new network until the test ends. It skips the test unless containers are enabled.
func StartForTest(t *testing.T, repository string, hosts ...*Host) *Network {
	t.Helper()
	if os.Getenv("SLIPWAY_TEST_DOCKER") == "" {
		t.Skip("needs a container engine: set SLIPWAY_TEST_DOCKER=1")
	}
	n := NewNetwork()
	t.Cleanup(func() {
		if err := n.Remove(); err != nil {
			t.Errorf("remove the hosts: %v", err)
		}
	})
	if err := n.Create(t.Context(), repository, t.TempDir()); err != nil {
		t.Fatal(err)
	}
	if err := n.Start(t.Context(), hosts...); err != nil {
		t.Fatal(err)
	}
	return n
}

// MustRun is Run for a script whose commands must all succeed.
func (h *Host) MustRun(t *testing.T, script string) string {
	t.Helper()
	output, err := h.Run(t.Context(), "set -e; "+script)
	if err != nil {
		t.Fatal(err)
	}
	return output
}
