// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// runtimeTimeout limits the wait for a container runtime that hangs.
const runtimeTimeout = 15 * time.Second

var containerID = regexp.MustCompile(`[0-9a-f]{64}`)

// fence ends the Pods that have a folder mounted, in the place of a kubelet that does not work (docs/adr/0122-data-without-a-kubelet.md).
// The controllers have deleted these Pods and their PersistentVolumes. A kubelet that is cut off has not heard of that, and would start
// the containers again. But it keeps its Pods only in memory, so after a restart it knows none until it reaches the API.
func (s *session) fence(ctx context.Context) error {
	s.Fenced = true
	if own, _ := os.ReadFile("/proc/self/mountinfo"); s.mountedIn(own) != "" { // each Pod that sees the machine's mounts would count as a user
		return s.checkUnused()
	}
	if _, err := (node.Linux{}).Exec(ctx, nil, s.program("systemctl"), "try-restart", "kubelet.service"); err != nil && s.kubeletRuns(ctx) {
		return fmt.Errorf("restart the kubelet, so that it does not start the Pods again: %w; check systemd, or stop the kubelet", err)
	}
	pods, err := s.mountingPods()
	if err != nil {
		return err
	}
	s.stopContainers(ctx, pods)
	return retry(ctx, func() error {
		pods, err := s.mountingPods() // the runtime may have completed a start meanwhile
		for _, pod := range pods {
			err = cmp.Or(err, ctx.Err())
			if err == nil {
				err = pod.kill()
			}
		}
		return cmp.Or(err, s.checkUnused())
	})
}

// kubeletRuns is false only if systemd reports no process. The restart also fails for a unit that is masked, or whose program is missing.
func (s *session) kubeletRuns(ctx context.Context) bool {
	process, err := node.Linux{}.Exec(ctx, nil, s.program("systemctl"), "show", "--property=MainPID", "--value", "kubelet.service")
	return err != nil || strings.TrimSpace(process) != "0"
}

// mountingPods includes readers, and Pods that the API has forgotten. It leaves other processes to checkUnused, which names them.
func (s *session) mountingPods() (pods []freezer, _ error) {
	m, err := lookAt(nil)
	if err != nil {
		return nil, err
	}
	processes, err := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		groups, _ := os.ReadFile(process + "/cgroup") // a process that has ended has none
		pod, found := m.podOf(string(groups))
		if !found || slices.Contains(pods, pod) {
			continue
		}
		if mounts, _ := os.ReadFile(process + "/mountinfo"); s.mountedIn(mounts) != "" {
			pods = append(pods, pod)
		}
	}
	return pods, err
}

// stopContainers asks the runtime, which knows the signal that each image expects. It may be the part that has failed, so no error counts.
func (s *session) stopContainers(ctx context.Context, pods []freezer) {
	ctx, cancel := context.WithTimeout(ctx, s.Grace+runtimeTimeout)
	defer cancel()
	var stops sync.WaitGroup
	for _, pod := range pods {
		groups, _ := os.ReadDir(pod.folder)
		for _, group := range groups {
			if id := containerID.FindString(group.Name()); id != "" {
				stops.Go(func() {
					_, _ = node.Linux{}.Exec(ctx, nil, s.program("crictl"), "stop", fmt.Sprint("--timeout=", int(s.Grace.Seconds())), id)
				})
			}
		}
	}
	stops.Wait()
}

// kill thaws afterwards, because with cgroup v1 a frozen process does not end.
func (f freezer) kill() error {
	_ = filepath.WalkDir(f.folder, func(path string, entry fs.DirEntry, err error) error { // groups vanish with their processes
		if err != nil || entry.Name() != "cgroup.procs" {
			return nil
		}
		text, _ := os.ReadFile(path)
		for word := range strings.FieldsSeq(string(text)) {
			if process, _ := strconv.Atoi(word); process > 1 { // a process of another PID namespace is listed as 0
				_ = syscall.Kill(process, syscall.SIGKILL)
			}
		}
		return nil
	})
	return f.set(false)
}
