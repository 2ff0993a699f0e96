// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Holdings are the objects of the engine that end with a management cluster, by name.
type Holdings struct {
	Containers, Volumes, Networks []string
	// Records are move markers and the owner volume. They are removed last, because a repeated removal depends on them.
	Records []string
	// Clusters have the containers and volumes. Moved are the clusters that keep theirs, because they have moved away or are moving.
	Clusters, Moved []string

	networkIDs []string // in the order of Networks; older engines allow a name twice
}

func (h Holdings) names() []string {
	return slices.Concat(h.Containers, h.Volumes, h.Networks, h.Records)
}

// Holdings lists the objects that RemoveHoldings removes. It returns *OwnerConflictError if they belong to another copy of the data.
func (c *Client) Holdings(ctx context.Context) (h Holdings, err error) {
	err = c.callEngine(ctx, c.timeouts.wait, func(ctx context.Context) error {
		owner, err := c.readOwner(ctx)
		if err != nil {
			return err
		}
		if owner.claim != "" && !slices.Contains(c.claims, owner.claim) { // callEngine accepts a client without claims
			return owner.conflict()
		}
		markers, err := c.listMarkers(ctx, LabelMovedTo)
		if err != nil {
			return err
		}
		creators := map[string]bool{c.managementID: true}
		for _, marker := range markers {
			if marker.to == c.managementID {
				creators[marker.from] = true
			}
		}
		for _, creator := range slices.Sorted(maps.Keys(creators)) {
			if err := c.For(creator).addHoldings(ctx, &h, markers); err != nil {
				return err
			}
		}
		if owner.claim != "" {
			h.Records = append(h.Records, c.ownerVolumeName())
		}
		return nil
	})
	for _, names := range []*[]string{&h.Containers, &h.Volumes, &h.Clusters, &h.Moved} {
		slices.Sort(*names)
		*names = slices.Compact(*names)
	}
	return h, err
}

// addHoldings adds the objects that were created under this client's ID.
func (c *Client) addHoldings(ctx context.Context, h *Holdings, markers []moveMarker) error {
	objects, err := c.listObjects(ctx, c.ownLabel())
	if err != nil {
		return err
	}
	kept, networkUsed := map[Key]bool{}, false
	for _, item := range objects {
		cluster := parseKey(item.labels[LabelCluster])
		switch custody := c.custodyOf(cluster, markers); {
		case custody.Elsewhere():
			// The engine would also remove a network whose containers are stopped.
			kept[cluster], networkUsed = true, networkUsed || item.kind == "container"
			if c.parent == nil || custody.Ours {
				h.Moved = append(h.Moved, cluster.String())
			}
			continue
		case item.kind == "container":
			h.Containers = append(h.Containers, item.name)
		default:
			h.Volumes = append(h.Volumes, item.name)
		}
		if cluster.Name != "" {
			h.Clusters = append(h.Clusters, cluster.String())
		}
	}
	for _, marker := range markers {
		if marker.from == c.managementID && (marker.to == c.own().managementID || c.parent == nil && !kept[marker.cluster]) {
			h.Records = append(h.Records, marker.name)
		}
	}
	if networkUsed {
		return nil
	}
	networks, err := c.api.NetworkList(ctx, client.NetworkListOptions{Filters: c.ownLabel()})
	if err != nil {
		return fmt.Errorf("list networks: %w", err)
	}
	for _, item := range networks.Items {
		h.Networks, h.networkIDs = append(h.Networks, item.Name), append(h.networkIDs, item.ID)
	}
	return nil
}

const (
	parallelRemovals = 8
	// removalRounds has one for the objects, one for the records, and one for requests of the stopped controllers that completed late.
	removalRounds = 3
)

// RemoveHoldings returns nil once the engine lists no holdings. The controllers must be stopped.
func (c *Client) RemoveHoldings(ctx context.Context) error {
	var failure error
	for round := 0; ; round++ {
		h, err := c.Holdings(ctx)
		if err != nil || len(h.names()) == 0 {
			return err
		}
		if round == removalRounds {
			return errors.Join(failure, fmt.Errorf("the container engine still has %s", strings.Join(h.names(), ", ")))
		}
		failure = c.removeListed(ctx, h)
		if errors.As(failure, new(*TimeoutError)) {
			return failure
		}
	}
}

func (c *Client) removeListed(ctx context.Context, h Holdings) error {
	if len(h.names()) > len(h.Records) {
		h.Records = nil // until a list shows that all else is gone
	}
	for names := range slices.Chunk(h.Containers, parallelRemovals) {
		var group sync.WaitGroup
		failures := make([]error, len(names))
		for i, name := range names {
			group.Go(func() {
				if err := c.remove(ctx, name); err != nil {
					failures[i] = fmt.Errorf("remove container %s: %w", name, err)
				}
			})
		}
		group.Wait()
		if err := errors.Join(failures...); err != nil {
			return err
		}
	}
	for _, name := range slices.Concat(h.Volumes, h.Records) {
		if err := c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error { return c.removeVolume(ctx, name) }); err != nil {
			return err
		}
	}
	for i, id := range h.networkIDs {
		if err := c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error { return c.removeHeldNetwork(ctx, id) }); err != nil {
			return fmt.Errorf("remove network %s: %w", h.Networks[i], err)
		}
	}
	return nil
}

func (c *Client) removeHeldNetwork(ctx context.Context, id string) error {
	found, err := c.api.NetworkInspect(ctx, id, client.NetworkInspectOptions{})
	if err != nil {
		return err
	}
	if err := c.disconnectNodes(ctx, found.Network); err != nil {
		return err
	}
	if err = c.removeNetwork(ctx, id); foreign.NetworkInUse(err) {
		return fmt.Errorf("%w: disconnect your own containers with: docker network disconnect %s CONTAINER", err, found.Network.Name)
	}
	return err
}
