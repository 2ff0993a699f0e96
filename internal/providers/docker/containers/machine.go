// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/client"
)

// Machine describes a DockerMachine's container and volume.
type Machine struct {
	Container
	Key           Key
	FailureDomain string
	// VolumeExists reports whether the machine's volume exists. After an interrupted deletion it can outlive the
	// container.
	VolumeExists bool
	// VolumeOwnerUID is the UID of the volume's owner; empty if unknown.
	VolumeOwnerUID string
	// TakenBy describes the container that has the machine's container name but is not ours; else empty.
	TakenBy string
}

// VolumeBelongsTo is BelongsTo for the machine's volume.
func (m Machine) VolumeBelongsTo(uid string, referenced bool) bool {
	return belongsTo(m.VolumeOwnerUID, uid, referenced)
}

// Machine reads one machine.
func (c *Client) Machine(ctx context.Context, key Key) (machine Machine, err error) {
	err = c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) error {
		machine, err = c.readMachine(ctx, key)
		return err
	})
	return machine, err
}

func (c *Client) readMachine(ctx context.Context, key Key) (Machine, error) {
	machine := Machine{Key: key}
	found, takenBy, err := c.findContainer(ctx, c.MachineName(key), client.Filters{}.Add("label", LabelMachine+"="+key.String()))
	if err != nil {
		return machine, fmt.Errorf("read container of machine %s: %w", key, withHint(err))
	}
	machine.Container, machine.TakenBy = found, takenBy
	machine.FailureDomain = found.Labels[LabelFailureDomain]
	machine.VolumeExists, machine.VolumeOwnerUID, _, err = c.readVolume(ctx, VolumeName(c.managementID, key))
	if err != nil {
		return machine, fmt.Errorf("read volume of machine %s: %w", key, err)
	}
	return machine, nil
}

// Machines reads all machines of a cluster, sorted by name. It includes machines of which only the volume exists.
func (c *Client) Machines(ctx context.Context, cluster Key) ([]Machine, error) {
	var keys map[Key]bool
	err := c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) (err error) {
		keys, err = c.machineKeys(ctx, cluster)
		return err
	})
	if err != nil {
		return nil, err
	}
	var machines []Machine
	for key := range keys {
		machine, err := c.Machine(ctx, key)
		if err != nil {
			return nil, err
		}
		if machine.Exists || machine.VolumeExists {
			machines = append(machines, machine)
		}
	}
	slices.SortFunc(machines, func(a, b Machine) int { return strings.Compare(a.Key.String(), b.Key.String()) })
	return machines, nil
}

// machineKeys returns the machines of a cluster that have a container or a volume.
func (c *Client) machineKeys(ctx context.Context, cluster Key) (map[Key]bool, error) {
	filter := c.ownLabel().Add("label", LabelCluster+"="+cluster.String(), LabelMachine)
	keys := map[Key]bool{}
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filter})
	if err != nil {
		return nil, fmt.Errorf("list machines of cluster %s: %w", cluster, withHint(err))
	}
	for _, item := range list.Items {
		keys[parseKey(item.Labels[LabelMachine])] = true
	}
	volumes, err := c.api.VolumeList(ctx, client.VolumeListOptions{Filters: filter})
	if err != nil {
		return nil, fmt.Errorf("list volumes of cluster %s: %w", cluster, err)
	}
	for _, item := range volumes.Items {
		keys[parseKey(item.Labels[LabelMachine])] = true
	}
	return keys, nil
}

// HasRunningControlPlane reports whether any control-plane container of a cluster runs.
func (c *Client) HasRunningControlPlane(ctx context.Context, cluster Key) (runs bool, err error) {
	filter := c.ownLabel().Add("label", LabelCluster+"="+cluster.String(), LabelRole+"="+string(RoleControlPlane)).Add("status", string(StateRunning))
	err = c.callEngine(ctx, c.timeouts.read, func(ctx context.Context) error {
		list, err := c.api.ContainerList(ctx, client.ContainerListOptions{Filters: filter})
		runs = len(list.Items) > 0
		return err
	})
	if err != nil {
		return false, fmt.Errorf("list control planes of cluster %s: %w", cluster, withHint(err))
	}
	return runs, nil
}
