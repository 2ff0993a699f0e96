// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// ownLabel selects objects of this management cluster.
func (c *Client) ownLabel() client.Filters {
	return client.Filters{}.Add("label", LabelManagementCluster+"="+c.managementID)
}

// findContainer returns our container with these labels. If there is none, takenBy describes the container that has
// its name. A container renamed by hand is still ours, so labels decide; among several, the name decides, because
// copies of a container (docker commit, docker run) have the same labels. If none has the name, it returns
// *AmbiguousContainerError and none is touched.
func (c *Client) findContainer(ctx context.Context, name string, labels client.Filters) (found Container, takenBy string, err error) {
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: labels.Add("label", LabelManagementCluster+"="+c.managementID)})
	if err != nil {
		return Container{}, "", err
	}
	var renamed []Container
	for _, item := range list.Items {
		result, err := c.api.ContainerInspect(ctx, item.ID, client.ContainerInspectOptions{})
		if isNotFound(err) {
			continue // the engine may still list a deleted container
		}
		if err != nil {
			return Container{}, "", err
		}
		candidate := c.toContainer(result.Container)
		if candidate.Name == name {
			return candidate, "", nil
		}
		renamed = append(renamed, candidate)
	}
	switch len(renamed) {
	case 0:
		takenBy, err = c.nameHolder(ctx, name)
		return Container{}, takenBy, err
	case 1:
		return renamed[0], "", nil
	}
	ambiguous := &AmbiguousContainerError{Name: name}
	for _, candidate := range renamed {
		ambiguous.Found = append(ambiguous.Found, candidate.Name)
	}
	return Container{}, "", ambiguous
}

// nameHolder describes the container with this name; "" if there is none.
func (c *Client) nameHolder(ctx context.Context, name string) (string, error) {
	result, err := c.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	switch {
	case isNotFound(err):
		return "", nil
	case err != nil:
		return "", err
	}
	return describeContainer(result.Container.Config, result.Container.ID), nil
}

// describeContainer describes a container's owner for error messages.
func describeContainer(config *container.Config, id string) string {
	if len(id) > 12 {
		id = id[:12]
	}
	if config == nil {
		return "container " + id
	}
	return describeOwner(config.Labels, fmt.Sprintf("container %s of image %s, which slipway did not make", id, config.Image))
}

// describeOwner describes the owner in these labels for error messages.
func describeOwner(labels map[string]string, foreign string) string {
	id := labels[LabelManagementCluster]
	if id == "" {
		return foreign
	}
	description := "cluster " + labels[LabelCluster]
	if machine := labels[LabelMachine]; machine != "" {
		description = "machine " + machine
	}
	return fmt.Sprintf("%s of management cluster %s", description, id)
}

// readVolume reports whether a volume exists and is ours, and the UID of its owner. takenBy describes a volume that
// is not ours.
func (c *Client) readVolume(ctx context.Context, name string) (ours bool, uid, takenBy string, err error) {
	result, err := c.api.VolumeInspect(ctx, name, client.VolumeInspectOptions{})
	switch {
	case isNotFound(err):
		return false, "", "", nil
	case err != nil:
		return false, "", "", err
	case result.Volume.Labels[LabelManagementCluster] == c.managementID:
		return true, result.Volume.Labels[LabelUID], "", nil
	}
	return false, "", describeOwner(result.Volume.Labels, "a volume that slipway did not make"), nil
}
