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
// must use a complete list of objects.
func (c *Client) Orphans(ctx context.Context, known func(kind, namespace, name string) bool) (found []Orphan, err error) {
	err = c.callEngine(ctx, c.timeouts.wait, func(ctx context.Context) error {
		found, err = c.orphans(ctx, known)
		return err
	})
	return found, err
}

func (c *Client) orphans(ctx context.Context, known func(kind, namespace, name string) bool) ([]Orphan, error) {
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: c.ownLabel()})
	if err != nil {
		return nil, fmt.Errorf("list containers: %w", withHint(err))
	}
	volumes, err := c.api.VolumeList(ctx, client.VolumeListOptions{Filters: c.ownLabel()})
	if err != nil {
		return nil, fmt.Errorf("list volumes: %w", err)
	}
	var orphans []Orphan
	inspect := func(kind, name string, labels map[string]string, state State) {
		object, objectKind := parseKey(labels[LabelMachine]), "DockerMachine"
		if labels[LabelMachine] == "" {
			object, objectKind = parseKey(labels[LabelCluster]), "DockerCluster"
		}
		if !known(objectKind, object.Namespace, object.Name) {
			orphans = append(orphans, Orphan{Kind: kind, Name: name, ObjectKind: objectKind, Object: object, State: state})
		}
	}
	for _, item := range list.Items {
		inspect("container", containerName(item), item.Labels, State(item.State))
	}
	for _, item := range volumes.Items {
		inspect("volume", item.Name, item.Labels, StateAbsent)
	}
	networks, err := c.api.NetworkList(ctx, client.NetworkListOptions{Filters: c.ownLabel()})
	if err != nil {
		return nil, fmt.Errorf("list networks: %w", err)
	}
	for _, item := range networks.Items {
		// Our network is deleted with the last cluster; a probe network is always left over.
		if item.Labels[labelProbe] == "true" || len(list.Items) == 0 {
			orphans = append(orphans, Orphan{Kind: "network", Name: item.Name})
		}
	}
	slices.SortFunc(orphans, func(a, b Orphan) int { return strings.Compare(a.Kind+" "+a.Name, b.Kind+" "+b.Name) })
	return orphans, nil
}
