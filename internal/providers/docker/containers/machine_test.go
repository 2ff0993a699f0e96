// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"slices"
	"strings"
	"testing"
)

// The check finds errors of CreateMachine without creating anything.
func TestPreflightMachine(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	spec := testSpec("one")
	obstacle := func(image string) error {
		spec.Image = image
		return c.PreflightMachine(t.Context(), spec)
	}
	if err := obstacle(testImage); err != nil {
		t.Errorf("with image and limit fine: %v", err)
	}
	if err := obstacle("example.org/node:1"); err != nil {
		t.Errorf("with an image that can be pulled: %v", err)
	}
	image := NodeImage("v1.99.0+build")
	if err := obstacle(image); !errorIs[*MissingImageError](err) || !strings.Contains(err.Error(), "slipway image build --kubernetes-version v1.99.0+build") {
		t.Errorf("without the node image: %v", err)
	}
	engine.images[image] = true
	if err := obstacle(image); err != nil {
		t.Errorf("once it is built: %v", err)
	}
	if len(engine.containers)+len(engine.volumes)+len(engine.networks) > 0 {
		t.Errorf("the check created %v, %v, %v", engine.containers, engine.volumes, engine.networks)
	}
}

func TestStartKeepsPausedContainers(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	balancer := mustCreateLoadBalancer(t, c, LoadBalancerSpec{Config: "A"})
	engine.containers[machine.ID].State, engine.containers[balancer.ID].State = "paused", "paused"
	starts := engine.countCalls("/start")
	if err := c.StartMachine(t.Context(), machine.Key); err != nil {
		t.Error(err)
	}
	if err := c.StartLoadBalancer(t.Context(), demo); err != nil {
		t.Error(err)
	}
	if engine.countCalls("/start") != starts || engine.countCalls("/unpause") > 0 {
		t.Errorf("calls were %q", engine.calls)
	}
}

func TestHasRunningControlPlane(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	expect := func(when string, want bool) {
		t.Helper()
		if got, err := c.HasRunningControlPlane(t.Context(), demo); err != nil || got != want {
			t.Errorf("%s: %t, %v", when, got, err)
		}
	}
	if _, err := c.CreateMachine(t.Context(), testSpec("worker")); err != nil {
		t.Fatal(err)
	}
	expect("with a worker only", false)
	spec := testSpec("cp")
	spec.Role = RoleControlPlane
	machine, err := c.CreateMachine(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	expect("with one", true)
	engine.containers[machine.ID].State = "exited"
	expect("with one that has stopped", false)
}

func TestPrivilegeFallbackRemovesVolumes(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	engine.fail = func(call string) (int, string) {
		if strings.HasSuffix(call, "/start") && !c.unprivileged.Load() {
			return 500, "unable to apply caps: operation not permitted"
		}
		return 0, ""
	}
	if machine, err := c.CreateMachine(t.Context(), testSpec("one")); err != nil || !machine.Running() || len(engine.containers) != 1 {
		t.Errorf("machine is %+v, %v; containers %v", machine, err, engine.containers)
	}
	if engine.leakedVolumes > 0 {
		t.Error("the container was removed without its volumes")
	}
}

// Only the modules directory is optional; a missing directory of the user is an error.
func TestHostWithoutKernelModules(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	engine.missingPaths = []string{modulesDir}
	spec := testSpec("one")
	spec.Mounts = []Mount{{HostPath: "/data", ContainerPath: "/data"}}
	machine, err := c.CreateMachine(t.Context(), spec)
	if err != nil || !machine.Running() {
		t.Fatalf("machine is %+v, %v", machine, err)
	}
	if got := engine.containers[machine.ID].Binds; !slices.Equal(got, []string{"/data"}) {
		t.Errorf("its bind mounts are %v", got)
	}
	engine.missingPaths = []string{"/data"}
	spec.Key.Name = "two"
	if _, err := c.CreateMachine(t.Context(), spec); err == nil || !strings.Contains(err.Error(), "extraMounts") {
		t.Errorf("without the user's directory: %v", err)
	}
}
