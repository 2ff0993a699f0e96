// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"slices"
	"testing"

	"github.com/moby/moby/client"
)

// The source's own container is frozen. The moved one is stopped, so the engine does not protect its network.
func TestRemoveHoldingsInDocker(t *testing.T) {
	source, target, ctx := newTestClient(t), connectTestClient(t), t.Context()
	stays, moved := testSpec("stays"), testSpec("moved")
	stays.Cluster.Name = "stays"
	for _, c := range []*Client{source, target} {
		c.claims = []string{"claim"}
		t.Cleanup(func() { _ = c.RemoveHoldings(context.Background()) })
	}
	pause(t, source, mustCreateMachine(t, source, stays).ID)
	kept := mustCreateMachine(t, source, moved)
	if _, err := source.api.ContainerStop(ctx, kept.ID, client.ContainerStopOptions{Timeout: new(0)}); err != nil {
		t.Fatal(err)
	}
	if err := target.For(source.managementID).TakeCluster(ctx, moved.Cluster); err != nil {
		t.Fatal(err)
	}
	reset := func(c *Client, want ...string) {
		t.Helper()
		if err := c.RemoveHoldings(ctx); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, label := range []string{LabelManagementCluster + "=" + source.managementID, LabelOwnerOf + "=" + c.managementID, LabelMovedTo + "=" + c.managementID} {
			objects, err := c.listObjects(ctx, client.Filters{}.Add("label", label))
			if err != nil {
				t.Fatal(err)
			}
			for _, item := range objects {
				got = append(got, item.name)
			}
		}
		if network, err := source.Network(ctx); err != nil || network.Exists != (len(want) > 0) || !slices.Equal(got, want) {
			t.Fatalf("the engine has %v and network %+v, want %v: %v", got, network, want, err)
		}
	}
	reset(source, kept.Name, VolumeName(source.managementID, moved.Key))
	reset(target)
}
