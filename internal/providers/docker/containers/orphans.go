// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/client"
)

// Orphan is a container, volume or network of ours without an owner.
type Orphan struct {
	Kind string // "container", "volume" or "network"
	Name string
	// ObjectKind and Object identify the deleted owner; empty for a network.
	ObjectKind string // "DockerMachine" or "DockerCluster"
	Object     Key
	State      State // of a container
}

// String describes the orphan in one line.
func (o Orphan) String() string { return o.Kind + " " + o.Name + ": " + o.Cause() }

// Cause explains why it is an orphan.
func (o Orphan) Cause() string {
	if o.ObjectKind == "" {
		return "no cluster uses it"
	}
	return fmt.Sprintf("its %s %s does not exist", o.ObjectKind, o.Object)
}

// Orphans lists containers and volumes of this management cluster whose owner does not exist, and the network if
// there is no container, sorted by kind and name. known reports whether a DockerMachine or DockerCluster exists; it
// must use a complete list of objects. Clusters that have moved here count, and clusters that have moved away do not.
func (c *Client) Orphans(ctx context.Context, known func(kind, namespace, name string) bool) (found []Orphan, err error) {
	err = c.callEngine(ctx, c.timeouts.wait, func(ctx context.Context) error {
		found, err = c.orphans(ctx, known)
		return err
	})
	return found, err
}

// engineObject is a container or a volume.
type engineObject struct {
	kind, name string
	labels     map[string]string
	state      State
}

func (c *Client) listObjects(ctx context.Context, filters client.Filters) ([]engineObject, error) {
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return nil, fmt.Errorf("list containers: %w", withHint(err))
	}
	volumes, err := c.api.VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	if err != nil {
		return nil, fmt.Errorf("list volumes: %w", err)
	}
	var objects []engineObject
	for _, item := range list.Items {
		objects = append(objects, engineObject{"container", containerName(item), item.Labels, State(item.State)})
	}
	for _, item := range volumes.Items {
		objects = append(objects, engineObject{"volume", item.Name, item.Labels, StateAbsent})
	}
	return objects, nil
}

func (c *Client) orphans(ctx context.Context, known func(kind, namespace, name string) bool) ([]Orphan, error) {
	objects, err := c.listObjects(ctx, c.ownLabel())
	if err != nil {
		return nil, err
	}
	networkUsed := slices.ContainsFunc(objects, func(o engineObject) bool { return o.kind == "container" })
	markers, err := c.listMarkers(ctx, LabelMovedTo)
	if err != nil {
		return nil, err
	}
	for _, marker := range markers {
		if marker.to != c.managementID {
			continue
		}
		moved, err := c.listObjects(ctx, c.For(marker.from).ownLabel().Add("label", LabelCluster+"="+marker.cluster.String()))
		if err != nil {
			return nil, err
		}
		objects = append(objects, moved...)
	}
	var orphans []Orphan
	for _, item := range objects {
		cluster := parseKey(item.labels[LabelCluster])
		if c.For(item.labels[LabelManagementCluster]).custodyOf(cluster, markers).Elsewhere() {
			continue
		}
		object, objectKind := parseKey(item.labels[LabelMachine]), "DockerMachine"
		if item.labels[LabelMachine] == "" {
			object, objectKind = cluster, "DockerCluster"
		}
		if !known(objectKind, object.Namespace, object.Name) {
			orphans = append(orphans, Orphan{Kind: item.kind, Name: item.name, ObjectKind: objectKind, Object: object, State: item.state})
		}
	}
	networks, err := c.api.NetworkList(ctx, client.NetworkListOptions{Filters: c.ownLabel()})
	if err != nil {
		return nil, fmt.Errorf("list networks: %w", err)
	}
	for _, item := range networks.Items {
		// Our network is deleted with the last cluster; a probe network is always left over.
		if item.Labels[labelProbe] == "true" || !networkUsed {
			orphans = append(orphans, Orphan{Kind: "network", Name: item.Name})
		}
	}
	slices.SortFunc(orphans, func(a, b Orphan) int { return strings.Compare(a.Kind+" "+a.Name, b.Kind+" "+b.Name) })
	return orphans, nil
}
