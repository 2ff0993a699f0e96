// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"strings"
	"testing"
)

// clientWithClaims returns a client for a copy of the data with these claims.
func (e *fakeEngine) clientWithClaims(claims ...string) *Client {
	return e.client(Options{Claims: claims, Place: "host:/" + claims[len(claims)-1]})
}

func TestOtherCopyIsRefused(t *testing.T) {
	engine := newFakeEngine(t)
	original, copied := engine.clientWithClaims("a"), engine.clientWithClaims("b")
	if err := errors.Join(original.CheckOwner(t.Context()), copied.CheckOwner(t.Context())); err != nil {
		t.Errorf("before the first creation: %v", err)
	}
	if _, err := ensureNetwork(t, original); err != nil {
		t.Fatal(err)
	}
	copied = engine.clientWithClaims("b") // a new client has no cached ownership check
	var other *OwnerConflictError
	if err := copied.CheckOwner(t.Context()); !errors.As(err, &other) || other.Claim != "a" || !strings.Contains(err.Error(), "host:/a") || !strings.Contains(err.Error(), "--take-over") {
		t.Errorf("the copy sees %v", err)
	}
	if _, err := ensureNetwork(t, copied); !errors.As(err, &other) {
		t.Errorf("the copy creates a network: %v", err)
	}
	if _, err := copied.DeleteNetwork(t.Context()); !errors.As(err, &other) {
		t.Errorf("the copy deletes the network: %v", err)
	}
	if _, err := copied.Orphans(t.Context(), func(string, string, string) bool { return false }); !errors.As(err, &other) {
		t.Errorf("the copy lists the original's objects as orphans: %v", err)
	}
	if _, err := ensureNetwork(t, original); err != nil {
		t.Errorf("the original afterwards: %v", err)
	}
}

// The original may run on another host when a copy takes over.
func TestReplacedCopyIsRefused(t *testing.T) {
	engine := newFakeEngine(t)
	original := engine.clientWithClaims("a")
	if _, err := ensureNetwork(t, original); err != nil {
		t.Fatal(err)
	}
	if _, err := ensureNetwork(t, engine.clientWithClaims("a", "b")); err != nil {
		t.Fatal(err)
	}
	original.ownerCheckedAt.Store(0) // the cached check expires
	if err := original.CheckOwner(t.Context()); !errors.As(err, new(*OwnerConflictError)) {
		t.Errorf("the replaced copy continues: %v", err)
	}
}

func TestOwnerVolumeIsDeletedWithNetwork(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.clientWithClaims("a")
	if _, err := ensureNetwork(t, c); err != nil {
		t.Fatal(err)
	}
	orphans, err := c.Orphans(t.Context(), func(string, string, string) bool { return true })
	if err != nil || len(orphans) != 1 || orphans[0].Kind != "network" {
		t.Errorf("orphans %v, %v", orphans, err)
	}
	if gone, err := c.DeleteNetwork(t.Context()); err != nil || !gone {
		t.Fatal(gone, err)
	}
	if len(engine.volumes) != 0 {
		t.Errorf("remaining volumes: %v", engine.volumes)
	}
	if _, err := ensureNetwork(t, engine.clientWithClaims("b")); err != nil {
		t.Errorf("the next owner: %v", err)
	}
}
