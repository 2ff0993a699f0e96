// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"testing"

	"github.com/moby/moby/client"
)

// The engine keeps the first copy's volume with its labels.
func TestOwnerInDocker(t *testing.T) {
	c := connectTestClient(t)
	as := func(claims ...string) *Client {
		t.Helper()
		copied, err := New(t.Context(), Options{ManagementID: c.managementID, Isolated: c.isolated, Claims: claims, Place: "here:/" + claims[len(claims)-1]})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = copied.Close() })
		return copied
	}
	first, second := as("a"), as("b")
	if _, err := ensureNetwork(t, first); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // in case the test fails early
		_ = c.removeVolume(context.WithoutCancel(t.Context()), c.ownerVolumeName())
	})
	var other *OwnerConflictError
	if _, err := ensureNetwork(t, second); !errors.As(err, &other) || other.Place != "here:/a" {
		t.Errorf("the other copy: %v", err)
	}
	// Two copies replace the first at the same time: exactly one becomes the owner.
	third, fourth := as("a", "c"), as("a", "d")
	ended := make(chan error, 2)
	for _, one := range []*Client{third, fourth} {
		go func() { ended <- one.claimOwnership(t.Context()) }()
	}
	one, two := <-ended, <-ended
	if one != nil && two != nil {
		t.Errorf("neither copy took over: %v, %v", one, two)
	}
	third.ownerCheckedAt.Store(0)
	fourth.ownerCheckedAt.Store(0)
	thirds, fourths := third.CheckOwner(t.Context()), fourth.CheckOwner(t.Context())
	if (thirds == nil) == (fourths == nil) {
		t.Errorf("ownership checks afterwards: %v, %v", thirds, fourths)
	}
	winner := third
	if thirds != nil {
		winner = fourth
	}
	if gone, err := winner.DeleteNetwork(t.Context()); err != nil || !gone {
		t.Fatal(gone, err)
	}
	if _, err := c.api.VolumeInspect(t.Context(), c.ownerVolumeName(), client.VolumeInspectOptions{}); !isNotFound(err) {
		t.Errorf("the volume afterwards: %v", err)
	}
}
