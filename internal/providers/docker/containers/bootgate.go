// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/client"
)

// No command runs in a node before its boot. With cgroup v2, an early command stays in the container's root group, which then
// cannot pass controllers to its children, and the kubelet never starts. The entry point of Slipway's images prevents that, but
// that of other images, such as kindest/node, may not. So these functions watch the boot from outside.

const (
	// longestBoot is the age at which a container takes commands in any case. It spares the engine the questions about older ones.
	longestBoot = 5 * time.Minute
	// consoleWait is how long a wait reads the console before it lists the processes.
	consoleWait = 2 * time.Second
	// bootRetry is the pause between two such attempts. Some logging drivers have no console to wait for.
	bootRetry = 200 * time.Millisecond
)

// bootEnd matches the line of systemd on the console. Its versions name the target in two ways.
var bootEnd = regexp.MustCompile(`Reached target .*(multi-user\.target|Multi-User System)`)

// containerRun identifies one run of a container.
type containerRun struct {
	id      string
	started time.Time
}

func (r containerRun) isOld() bool { return time.Since(r.started) > longestBoot }

// bootedContainer waits for the boot of a machine, and returns the ID of its container. It returns *NotRunningError if the
// container does not run.
func (c *Client) bootedContainer(ctx context.Context, machine Key) (id string, err error) {
	for {
		found, err := c.runningContainer(ctx, machine)
		if err != nil {
			return "", err
		}
		if booted, err := c.hasBooted(ctx, found, true); booted || err != nil {
			return found.ID, err
		}
		select {
		case <-ctx.Done():
			return "", fmt.Errorf("wait for the boot of machine %s: %w", machine, ctx.Err())
		case <-time.After(bootRetry):
		}
	}
}

// execIfBooted runs a short command in a machine. Before the boot it does not wait, and the result is empty.
func (c *Client) execIfBooted(ctx context.Context, machine Key, argv []string) (result ExecResult, err error) {
	err = withTimeout(ctx, c.timeouts.read, "machine "+machine.String(), func(ctx context.Context) error {
		found, err := c.runningContainer(ctx, machine)
		if err != nil {
			return err
		}
		if booted, err := c.hasBooted(ctx, found, false); !booted {
			return err
		}
		result, err = c.execContainer(ctx, found.ID, argv, nil)
		return err
	})
	return result, err
}

// hasBooted reports whether systemd has started the services of a running container.
func (c *Client) hasBooted(ctx context.Context, found Container, wait bool) (bool, error) {
	run := containerRun{found.ID, found.Started}
	if _, known := c.bootedRuns.Load(run); known || run.isOld() {
		return true, nil
	}
	booted, consoleErr := c.consoleShowsBoot(ctx, found, wait)
	if !booted {
		// The image may keep systemd quiet, a boot command may delay the target, or the engine may keep no logs.
		var err error
		if booted, err = c.runsContainerd(ctx, found.ID); err != nil && (consoleErr != nil || ctx.Err() != nil) {
			return false, fmt.Errorf("watch the boot of container %s: %w", found.Name, errors.Join(consoleErr, err))
		}
	}
	if booted {
		c.bootedRuns.Range(func(other, _ any) bool {
			if other.(containerRun).isOld() {
				c.bootedRuns.Delete(other)
			}
			return true
		})
		c.bootedRuns.Store(run, true)
	}
	return booted, nil
}

// consoleShowsBoot searches the console of the container's current run for the end of the boot.
func (c *Client) consoleShowsBoot(ctx context.Context, found Container, wait bool) (bool, error) {
	options := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Follow: wait}
	if !found.Finished.IsZero() { // the end of the previous run; the engine may date the start after the first lines
		options.Since = found.Finished.Format(time.RFC3339Nano)
	}
	reading := ctx
	if wait {
		var cancel context.CancelFunc
		reading, cancel = context.WithTimeout(ctx, consoleWait)
		defer cancel()
	}
	stream, err := c.api.ContainerLogs(reading, found.ID, options)
	if err == nil {
		defer stream.Close()
		lines := bufio.NewScanner(stream)
		for lines.Scan() {
			if bootEnd.Match(lines.Bytes()) {
				return true, nil
			}
		}
		err = lines.Err()
	}
	if reading.Err() != nil {
		return false, ctx.Err()
	}
	return false, err
}

func (c *Client) runsContainerd(ctx context.Context, id string) (bool, error) {
	top, err := c.api.ContainerTop(ctx, id, client.ContainerTopOptions{})
	return slices.ContainsFunc(top.Processes, func(columns []string) bool {
		if len(columns) == 0 {
			return false
		}
		program, _, _ := strings.Cut(columns[len(columns)-1], " ")
		return path.Base(program) == "containerd"
	}), err
}
