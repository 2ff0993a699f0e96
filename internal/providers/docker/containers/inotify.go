// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/platform"
)

const (
	inotifyInstances            = "fs.inotify.max_user_instances"
	recommendedInotifyInstances = 1024

	// startupPeriod is the time after its creation in which a node still allocates inotify instances: its kubelet and
	// pods start late.
	startupPeriod = 2 * time.Minute
)

// inotifyInstancesPerNode is the number of inotify instances (a limit per user, here root) that a node allocates in
// systemd, containerd, the kubelet and pods. Measured on joined nodes of our images by the links in /proc/*/fd.
var inotifyInstancesPerNode = map[Role]struct{ min, max int }{
	RoleControlPlane: {21, 28},
	RoleWorker:       {14, 14},
}

// probeMu prevents concurrent probes of this process from counting each other's instances.
var probeMu sync.Mutex

// checkInotifyLimit returns *KernelLimitError if the host has no inotify instances left for another node. Without
// them systemd stops before it starts any unit, or the kubelet never starts, and both log this only inside the node.
// The check briefly allocates the instances that the new node and recently created nodes still need. The limit is per
// user, so this works only for root. For other users the check counts nodes and reports the error only if the limit is
// exceeded for certain. Remote hosts are not checked.
func (c *Client) checkInotifyLimit(ctx context.Context, machine Key, role Role) error {
	if !strings.HasPrefix(c.engine.Host, "unix://") {
		return nil
	}
	nodes, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: client.Filters{}.Add("label", LabelRole)})
	if err != nil {
		return fmt.Errorf("list nodes on this host: %w", withHint(err))
	}
	used, reserved := 0, 0 // used is a lower bound
	for _, node := range nodes.Items {
		state := State(node.State)
		isThis := parseKey(node.Labels[LabelMachine]) == machine && node.Labels[LabelManagementCluster] == c.managementID
		if isThis || state != StateRunning && state != StateCreated {
			continue
		}
		instances := inotifyInstancesPerNode[Role(node.Labels[LabelRole])]
		used += instances.min
		if time.Since(time.Unix(node.Created, 0)) < startupPeriod {
			reserved += max(instances.max-c.usedInotifyInstances(ctx, node.ID), 0)
		}
	}
	limit := readSysctl("/proc/sys/fs/inotify/max_user_instances")
	if os.Geteuid() != 0 {
		return inotifyLimitError(limit-used, inotifyInstancesPerNode[role].min, limit)
	}
	needed := reserved + inotifyInstancesPerNode[role].max
	return inotifyLimitError(freeInotifyInstances(needed), needed, limit)
}

// usedInotifyInstances counts the inotify instances of a container's processes. It returns 0 if the engine does not
// list processes or this user may not read them.
func (c *Client) usedInotifyInstances(ctx context.Context, id string) int {
	top, err := c.api.ContainerTop(ctx, id, client.ContainerTopOptions{})
	column := slices.Index(top.Titles, "PID")
	if err != nil || column < 0 {
		return 0
	}
	count := 0
	for _, process := range top.Processes {
		files, _ := filepath.Glob("/proc/" + process[column] + "/fd/*")
		for _, file := range files {
			if target, err := os.Readlink(file); err == nil && strings.HasSuffix(target, "anon_inode:inotify") {
				count++
			}
		}
	}
	return count
}

// inotifyLimitError compares free and needed instances. A limit of 0 means unknown.
func inotifyLimitError(free, needed, limit int) error {
	if free >= needed || limit == 0 {
		return nil
	}
	return &KernelLimitError{Sysctl: inotifyInstances, Value: limit, Recommended: max(recommendedInotifyInstances, 2*limit)}
}

// freeInotifyInstances returns how many more inotify instances this user can allocate, at most maximum. If
// this process reaches its own file limit, the result is maximum, because this does not affect nodes.
func freeInotifyInstances(maximum int) int {
	probeMu.Lock()
	defer probeMu.Unlock()
	var allocated []*os.File
	defer func() {
		for _, instance := range allocated {
			_ = instance.Close()
		}
	}()
	for len(allocated) < maximum {
		instance, err := platform.OpenInotify()
		if errors.Is(err, syscall.EMFILE) {
			// The kernel returns the same error for both limits.
			file, err := os.Open(os.DevNull)
			if err != nil {
				return maximum
			}
			_ = file.Close()
			return len(allocated)
		}
		if err != nil {
			return maximum
		}
		allocated = append(allocated, instance)
	}
	return maximum
}

// readSysctl reads a number from /proc/sys; 0 on errors.
func readSysctl(path string) int {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0
	}
	value, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0
	}
	return value
}
