// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"context"
	"testing"
)

func TestNamespacesShareSlots(t *testing.T) {
	pool := NewSlots(2)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	take := func(namespace string, want bool) func() {
		t.Helper()
		free, err := pool.Take(ended, namespace)
		if (err == nil) != want {
			t.Fatalf("%s: %v, want a slot: %t", namespace, err, want)
		}
		return free
	}
	free := take("a", true)
	take("a", false)
	take("b", true)
	take("c", false)
	go free()
	if _, err := pool.Take(t.Context(), "c"); err != nil {
		t.Fatal(err)
	}
	free()
	take("d", false)
}
