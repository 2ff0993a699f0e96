// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// With cgroup v1, frozen processes cannot be killed, and a container's first process does not exit before all others.
// The runc in a node briefly freezes a pod's cgroup while it configures devices. If the node is killed at that
// moment, it never exits, and the engine reports that it got no exit event. The cgroup can only be thawed from
// outside the node.

const (
	// roleThawer is the Role of a short-lived container that thaws the processes of another one.
	roleThawer Role = "thaw"

	// exitThawed is the exit code if a cgroup was frozen.
	exitThawed = 10
)

// thawScript thaws all cgroups below that of a container, given by ID, in any hierarchy layout of the engine.
const thawScript = `code=0
for state in $(find /host-cgroup/freezer -path "*$1*" -name freezer.state 2>/dev/null); do
	[ "$(cat "$state")" = THAWED ] || { echo THAWED >"$state" && code=10; }
done
exit $code`

// thaw unfreezes a container's processes. It runs a container of the same image with access to the host's cgroups,
// and reports whether a cgroup was frozen.
func (c *Client) thaw(ctx context.Context, id string) (thawed bool, err error) {
	target, err := c.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return false, err
	}
	config := &container.Config{
		Image: target.Container.Image, Entrypoint: []string{"/bin/sh", "-c", thawScript, "thaw", id}, Cmd: []string{},
		Labels: map[string]string{LabelManagementCluster: c.managementID, LabelRole: string(roleThawer)},
	}
	if target.Container.Config != nil {
		config.Labels[LabelCluster] = target.Container.Config.Labels[LabelCluster]
	}
	host := &container.HostConfig{
		AutoRemove: true, NetworkMode: "none", CgroupnsMode: container.CgroupnsModeHost, UsernsMode: c.hostUserNamespace(), SecurityOpt: []string{"apparmor=unconfined"},
		Mounts: []mount.Mount{{Type: mount.TypeBind, Source: "/sys/fs/cgroup", Target: "/host-cgroup"}},
	}
	c.thawMu.Lock()
	defer c.thawMu.Unlock()
	created, err := c.api.ContainerCreate(ctx, client.ContainerCreateOptions{Config: config, HostConfig: host})
	if err != nil {
		return false, err
	}
	// The engine reports the exit before it has removed the container. A wait for the removal would lose the exit code with Podman 4.3.
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removalTimeout)
		defer cancel()
		if err := c.forceRemove(ctx, created.ID); err != nil {
			c.log.Error(err, "Could not remove a thaw container; the next deletion of a cluster tries again", "container", created.ID)
		}
	}()
	wait := c.api.ContainerWait(ctx, created.ID, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	if err := c.start(ctx, created.ID); err != nil {
		return false, err
	}
	select {
	case result := <-wait.Result:
		return result.StatusCode == exitThawed, nil
	case err := <-wait.Error:
		return false, err
	}
}

// removeThawContainers deletes the thaw containers that a crash or a failed removal left behind. The engine deletes running ones when they exit.
func (c *Client) removeThawContainers(ctx context.Context) error {
	if !c.thawMu.TryLock() {
		return nil // a machine is being thawed, so the deletion of its cluster is still to come
	}
	defer c.thawMu.Unlock()
	leftovers, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: c.ownLabel().Add("label", LabelRole+"="+string(roleThawer))})
	if err != nil {
		return fmt.Errorf("list thaw containers: %w", err)
	}
	for _, item := range leftovers.Items {
		if State(item.State) == StateRunning {
			continue
		}
		if err := c.forceRemove(ctx, item.ID); err != nil {
			return fmt.Errorf("remove container %s: %w", containerName(item), err)
		}
	}
	return nil
}

// thawAndRemove deletes a container that did not exit when it was killed; killErr is the engine's error.
func (c *Client) thawAndRemove(ctx context.Context, id string, killErr error) error {
	thawed, err := c.thaw(ctx, id)
	switch {
	case err != nil:
		return errors.Join(killErr, fmt.Errorf("check for frozen processes: %w", err))
	case !thawed:
		return fmt.Errorf("%w (a process in the container does not exit: inspect it with \"docker top\", or restart the container engine)", killErr)
	}
	c.log.Info("A container did not exit because its processes were frozen; thawed them", "container", id)
	return c.forceRemove(ctx, id)
}
