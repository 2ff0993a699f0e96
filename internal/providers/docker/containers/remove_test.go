// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"strings"
	"testing"
)

func TestRemovalInProgress(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	const busy = "unable to remove filesystem: device or resource busy"
	engine.containers["good"] = &fakeContainer{ID: "good", State: string(StateRemoving)}
	engine.containers["bad"] = &fakeContainer{ID: "bad", State: string(StateRemoving), RemovalError: busy}
	if err := c.remove(t.Context(), "good"); err != nil || engine.containers["good"] != nil {
		t.Errorf("a removal that succeeds: %v; containers %v", err, engine.containers)
	}
	if err := c.remove(t.Context(), "bad"); err == nil || !strings.Contains(err.Error(), busy) {
		t.Errorf("a removal that fails: %v", err)
	}
}
