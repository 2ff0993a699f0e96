// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"slices"

	"github.com/moby/moby/client"
)

// Labels of a move marker. This empty volume records which management cluster has a moved cluster, because the labels of its
// containers cannot change, and "slipway reset" has to find out while no management cluster runs. Without a marker a cluster belongs to
// the management cluster that created it.
const (
	// LabelMovedCluster holds "namespace/name" of the moved Cluster.
	LabelMovedCluster = "slipway.dev/moved-cluster"
	// LabelMovedFrom holds the ID of the management cluster that created the cluster's containers.
	LabelMovedFrom = "slipway.dev/moved-from"
	// LabelMovedTo holds the ID of the management cluster that has the cluster now, or "none" during a move.
	LabelMovedTo = "slipway.dev/moved-to"
)

// movedToNone is the value of LabelMovedTo from the start of a move until a management cluster takes the cluster.
const movedToNone = "none"

// moveMarker is the volume of one moved cluster. A change creates the new marker before it removes the old one, so that the cluster
// never seems to belong to its creator.
type moveMarker struct {
	name, from, to string
	cluster        Key
}

func (c *Client) listMarkers(ctx context.Context, labels ...string) ([]moveMarker, error) {
	list, err := c.api.VolumeList(ctx, client.VolumeListOptions{Filters: client.Filters{}.Add("label", labels...)})
	if err != nil {
		return nil, fmt.Errorf("list the markers of moved clusters: %w", withHint(err))
	}
	var markers []moveMarker
	for _, item := range list.Items {
		markers = append(markers, moveMarker{item.Name, item.Labels[LabelMovedFrom], item.Labels[LabelMovedTo], parseKey(item.Labels[LabelMovedCluster])})
	}
	return markers, nil
}

func (c *Client) markersOf(ctx context.Context, cluster Key) ([]moveMarker, error) {
	return c.listMarkers(ctx, LabelMovedFrom+"="+c.managementID, LabelMovedCluster+"="+cluster.String())
}

// Custody describes which management clusters the engine has recorded for a cluster. There are several only after an interruption.
type Custody struct {
	// Ours is true for this management cluster, Moving for none.
	Ours, Moving bool
	// Others are the sorted IDs of other management clusters.
	Others []string
}

// Elsewhere reports whether the containers must be left alone, because the cluster has moved away or is moving.
func (c Custody) Elsewhere() bool { return c.Moving || len(c.Others) > 0 }

// custodyOf derives the custody of a cluster that was created under this client's ID from any list that has all of its markers.
func (c *Client) custodyOf(cluster Key, markers []moveMarker) Custody {
	var holders []string
	for _, marker := range markers {
		if marker.from == c.managementID && marker.cluster == cluster {
			holders = append(holders, marker.to)
		}
	}
	if len(holders) == 0 {
		holders = []string{c.managementID}
	}
	slices.Sort(holders)
	var custody Custody
	for _, holder := range holders {
		switch holder {
		case c.own().managementID:
			custody.Ours = true
		case movedToNone:
			custody.Moving = true
		default:
			custody.Others = append(custody.Others, holder)
		}
	}
	return custody
}

// Custody reads the markers of a cluster.
func (c *Client) Custody(ctx context.Context, cluster Key) (custody Custody, err error) {
	err = c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) error {
		markers, err := c.markersOf(ctx, cluster)
		custody = c.custodyOf(cluster, markers)
		return err
	})
	return custody, err
}

// TakeCluster records that a cluster belongs to this management cluster only.
func (c *Client) TakeCluster(ctx context.Context, cluster Key) error {
	own := c.own().managementID
	return c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
		if c.parent == nil { // it has returned to its creator
			return c.removeMarkers(ctx, cluster, func(moveMarker) bool { return true })
		}
		if err := c.createMarker(ctx, cluster, own); err != nil {
			return err
		}
		if err := c.recordUse(ctx); err != nil {
			return err
		}
		return c.removeMarkers(ctx, cluster, func(marker moveMarker) bool { return marker.to != own })
	})
}

// ReleaseCluster records that a cluster is moving. The marker of a target that was faster stays.
func (c *Client) ReleaseCluster(ctx context.Context, cluster Key) error {
	return c.callEngine(ctx, c.timeouts.write, func(ctx context.Context) error {
		if err := c.createMarker(ctx, cluster, movedToNone); err != nil {
			return err
		}
		return c.removeMarkers(ctx, cluster, func(marker moveMarker) bool { return marker.to == c.own().managementID })
	})
}

func (c *Client) createMarker(ctx context.Context, cluster Key, to string) error {
	name := c.LoadBalancerName(cluster) + "-moved-" + shortHash("moved", to)
	labels := map[string]string{LabelMovedCluster: cluster.String(), LabelMovedFrom: c.managementID, LabelMovedTo: to}
	// If the volume exists, Docker keeps it and Podman returns a conflict.
	if _, err := c.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: name, Labels: labels}); err != nil && !isConflict(err) {
		return fmt.Errorf("record the move of cluster %s: %w", cluster, withHint(err))
	}
	return nil
}

func (c *Client) removeMarkers(ctx context.Context, cluster Key, selected func(moveMarker) bool) error {
	markers, err := c.markersOf(ctx, cluster)
	if err != nil {
		return err
	}
	for _, marker := range markers {
		if !selected(marker) {
			continue
		}
		if err := c.removeVolume(ctx, marker.name); err != nil {
			return err
		}
	}
	return nil
}

// removeUnusedMarkers removes the markers of this ID's clusters that have neither containers nor volumes.
func (c *Client) removeUnusedMarkers(ctx context.Context) error {
	markers, err := c.listMarkers(ctx, LabelMovedFrom+"="+c.managementID)
	if err != nil {
		return err
	}
	for _, marker := range markers {
		objects, err := c.listObjects(ctx, c.ownLabel().Add("label", LabelCluster+"="+marker.cluster.String()))
		if err == nil && len(objects) == 0 {
			err = c.removeVolume(ctx, marker.name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
