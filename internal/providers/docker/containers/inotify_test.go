// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestInotifyLimitError(t *testing.T) {
	var limit *KernelLimitError
	if err := inotifyLimitError(13, 14, 128); !errors.As(err, &limit) || !strings.Contains(err.Error(), "fs.inotify.max_user_instances (128)") || !strings.Contains(err.Error(), "sysctl -w fs.inotify.max_user_instances=1024") {
		t.Errorf("error is %v", err)
	}
	if err := inotifyLimitError(13, 14, 1024); !errors.As(err, &limit) || limit.Recommended != 2048 {
		t.Errorf("with a limit above the recommendation the error is %v", err)
	}
	for _, enough := range []error{inotifyLimitError(14, 14, 128), inotifyLimitError(0, 14, 0)} {
		if enough != nil {
			t.Errorf("with enough instances or an unknown limit: %v", enough)
		}
	}
}

// New nodes of any management cluster still need inotify instances, which the check reserves.
func TestInotifyLimitWithStartingNodes(t *testing.T) {
	limit := readSysctl("/proc/sys/fs/inotify/max_user_instances")
	if limit == 0 || limit > 4096 {
		t.Skipf("fs.inotify.max_user_instances is %d, which needs too many nodes", limit)
	}
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	made := func(count int, state State, ago time.Duration) {
		clear(engine.containers)
		for i := range count {
			id := fmt.Sprint("c", i)
			engine.containers[id] = &fakeContainer{ID: id, Name: id, State: string(state), Created: time.Now().Add(-ago), Labels: map[string]string{
				LabelManagementCluster: "m2", LabelMachine: "default/" + id, LabelRole: string(RoleControlPlane)}}
		}
	}
	spec := testSpec("one")
	many := limit/inotifyInstancesPerNode[RoleControlPlane].min + 2
	made(many, StateRunning, time.Second)
	if _, err := c.CreateMachine(t.Context(), spec); !errorIs[*KernelLimitError](err) || len(engine.containers) != many {
		t.Errorf("with %d starting nodes: %v, and %d containers", many, err, len(engine.containers))
	}
	made(many, StateExited, time.Second)
	if _, err := c.CreateMachine(t.Context(), spec); err != nil {
		t.Errorf("with %d stopped nodes: %v", many, err)
	}
}

// Instances that a new node already uses are not reserved again.
func TestUsedInotifyInstances(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	engine.containers["c0"] = &fakeContainer{ID: "c0", State: string(StateRunning), Processes: [][]string{{"root", strconv.Itoa(os.Getpid())}, {"root", "0"}}}
	before := c.usedInotifyInstances(t.Context(), "c0")
	for range 3 {
		instance, err := unix.InotifyInit1(unix.IN_CLOEXEC)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = unix.Close(instance) }()
	}
	if after := c.usedInotifyInstances(t.Context(), "c0"); after != before+3 {
		t.Errorf("after three more the count is %d, before %d", after, before)
	}
	if unknown := c.usedInotifyInstances(t.Context(), "c1"); unknown != 0 {
		t.Errorf("a deleted container has %d", unknown)
	}
}
