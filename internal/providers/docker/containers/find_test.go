// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
)

// Labels identify the owner; without labels the image describes the container.
func TestDescribeContainer(t *testing.T) {
	for want, labels := range map[string]map[string]string{
		"container 0123456789ab of image nginx, which slipway did not make": nil,
		"machine default/a of management cluster m2":                        {LabelManagementCluster: "m2", LabelMachine: "default/a", LabelCluster: "default/demo"},
		"cluster default/demo of management cluster m2":                     {LabelManagementCluster: "m2", LabelCluster: "default/demo"},
	} {
		if got := describeContainer(&container.Config{Image: "nginx", Labels: labels}, "0123456789abcdef"); got != want {
			t.Errorf("the owner is %q, want %q", got, want)
		}
	}
}

// Copies of a container have its labels. The container name identifies the machine; without that name none does.
func TestCopiedContainers(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	copied := func(id, name string) {
		one := *engine.containers[machine.ID]
		one.ID, one.Name = id, name
		engine.containers[id] = &one
	}
	copied("a-before", "boring_copy")
	copied("z-after", "zealous_copy")
	if seen, err := c.Machine(t.Context(), machine.Key); err != nil || seen.ID != machine.ID {
		t.Errorf("with copies the machine is %+v, %v", seen, err)
	}
	engine.containers[machine.ID].Name = "renamed"
	var several *AmbiguousContainerError
	if _, err := c.Machine(t.Context(), machine.Key); !errors.As(err, &several) || len(several.Found) != 3 || !strings.Contains(err.Error(), "zealous_copy") || !strings.Contains(err.Error(), c.MachineName(machine.Key)) {
		t.Errorf("renamed, with copies: %v", err)
	}
	if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err == nil || len(engine.containers) != 3 {
		t.Errorf("the deletion left %v, %v", engine.containers, err)
	}
	delete(engine.containers, "a-before")
	delete(engine.containers, "z-after")
	if seen, err := c.Machine(t.Context(), machine.Key); err != nil || seen.ID != machine.ID {
		t.Errorf("after renaming the machine is %+v, %v", seen, err)
	}
}
