// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/test/eventually"
)

func TestMachineLifecycleInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("one")
	before, err := c.Machine(t.Context(), spec.Key)
	if err != nil || before.Exists || before.VolumeExists || before.TakenBy != "" {
		t.Fatalf("before: %+v, %v", before, err)
	}
	machine := mustCreateMachine(t, c, spec)
	if !machine.Running() || machine.Role != RoleWorker || machine.Cluster != spec.Cluster || machine.OwnerUID != spec.OwnerUID || machine.FailureDomain != "fd1" || !machine.VolumeExists || machine.Started.IsZero() {
		t.Errorf("machine is %+v", machine)
	}
	if machine.Name != c.MachineName(spec.Key) || machine.Image != testImage {
		t.Errorf("name %q, image %q", machine.Name, machine.Image)
	}
	network, err := c.Network(t.Context())
	if err != nil || !network.Exists || network.Isolated != c.isolated || !network.Subnet.Contains(machine.Address) || lowerHalf(network.Subnet).Contains(machine.Address) {
		t.Errorf("address %s on network %+v, %v", machine.Address, network, err)
	}
	if again := mustCreateMachine(t, c, spec); again.ID != machine.ID {
		t.Errorf("the second CreateMachine created another container: %s, was %s", again.ID, machine.ID)
	}
	all, err := c.Machines(t.Context(), spec.Cluster)
	if err != nil || len(all) != 1 || all[0].ID != machine.ID {
		t.Errorf("machines are %+v, %v", all, err)
	}

	// A stopped machine keeps its exit code and address. CreateMachine does not start it, StartMachine does.
	eventually.True(t, "its init handles signals", func() bool {
		diagnosis, err := c.Diagnose(t.Context(), spec.Key)
		return err == nil && diagnosis.LastLine == "booted"
	})
	patience := 10
	if _, err := c.api.ContainerStop(t.Context(), machine.ID, client.ContainerStopOptions{Timeout: &patience}); err != nil {
		t.Fatal(err)
	}
	stopped := mustCreateMachine(t, c, spec)
	if stopped.State != StateExited || stopped.ExitCode != 3 || stopped.Address != machine.Address {
		t.Errorf("stopped machine is %+v", stopped)
	}
	if _, _, _, err := c.Node(spec.Key).Exec(t.Context(), []string{"true"}, nil); !errorIs[*NotRunningError](err) {
		t.Errorf("a command in a stopped machine: %v", err)
	}
	if diagnosis, err := c.Diagnose(t.Context(), spec.Key); err != nil || diagnosis != (Diagnosis{LastLine: "booted"}) {
		t.Errorf("diagnosis is %+v, %v", diagnosis, err)
	}
	for range 2 {
		if err := c.StartMachine(t.Context(), spec.Key); err != nil {
			t.Fatal(err)
		}
	}
	if restarted, err := c.Machine(t.Context(), spec.Key); err != nil || !restarted.Running() || restarted.Address != machine.Address {
		t.Errorf("restarted machine is %+v, %v", restarted, err)
	}

	if gone, err := c.DeleteNetwork(t.Context()); err != nil || gone {
		t.Errorf("the network was deleted while in use: %t, %v", gone, err)
	}
	for range 2 {
		if err := c.DeleteMachine(t.Context(), spec.Key, spec.OwnerUID); err != nil {
			t.Fatal(err)
		}
	}
	after, err := c.Machine(t.Context(), spec.Key)
	if err != nil || after.Exists || after.VolumeExists {
		t.Errorf("after: %+v, %v", after, err)
	}
	for range 2 {
		if gone, err := c.DeleteNetwork(t.Context()); err != nil || !gone {
			t.Errorf("network deleted: %t, %v", gone, err)
		}
	}
	if err := c.StartMachine(t.Context(), spec.Key); !errorIs[*NotRunningError](err) {
		t.Errorf("start without a container: %v", err)
	}
}

func errorIs[T error](err error) bool {
	var target T
	return errors.As(err, &target)
}

func TestNeverStartedMachineInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("half")
	image, err := c.Image(t.Context(), spec.Image)
	if err != nil {
		t.Fatal(err)
	}
	// As after a crash between creation and start, with the default privileges.
	id, err := c.createMachineContainer(t.Context(), spec, image)
	if err != nil {
		t.Fatal(err)
	}
	half, err := c.Machine(t.Context(), spec.Key)
	if err != nil || !half.NeverStarted() || half.ID != id || !half.Address.IsValid() {
		t.Fatalf("never started machine is %+v, %v", half, err)
	}
	if machine := mustCreateMachine(t, c, spec); !machine.Running() {
		t.Errorf("machine is %+v", machine)
	}
	if all, err := c.Machines(t.Context(), spec.Cluster); err != nil || len(all) != 1 {
		t.Errorf("machines are %+v, %v", all, err)
	}
}

func TestAddressConflictInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("address")
	c.unprivileged.Store(true) // so that only the address prevents the start
	id, err := c.createMachineContainer(t.Context(), spec, Image{Exists: true, entrypoint: []string{"/bin/start"}})
	if err != nil {
		t.Fatal(err)
	}
	half, err := c.Machine(t.Context(), spec.Key)
	if err != nil {
		t.Fatal(err)
	}
	name := half.Name + "-foreign"
	foreign, err := c.api.ContainerCreate(t.Context(), client.ContainerCreateOptions{
		Name: name, Config: c.foreignContainerConfig(), NetworkingConfig: endpointConfig(c.NetworkName(), half.Address),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.remove(context.Background(), foreign.ID) })
	if err := c.start(t.Context(), foreign.ID); err != nil {
		t.Fatal(err)
	}
	machine := mustCreateMachine(t, c, spec)
	if !machine.Running() || machine.ID == id || machine.Address == half.Address {
		t.Errorf("machine is %+v", machine)
	}
}

// Works on both kinds of hosts: containers are privileged where allowed; otherwise the client falls back, logs it
// once and remembers it.
func TestPrivilegesInDocker(t *testing.T) {
	c := newTestClient(t)
	var logged []string
	c.log = funcr.New(func(_, args string) { logged = append(logged, args) }, funcr.Options{})
	_ = mustCreateMachine(t, c, testSpec("first"))
	second := mustCreateMachine(t, c, testSpec("second"))
	if (len(logged) == 1) != c.unprivileged.Load() || len(logged) > 1 {
		t.Errorf("logged %q, unprivileged %t", logged, c.unprivileged.Load())
	}
	seen, err := c.api.ContainerInspect(t.Context(), second.ID, client.ContainerInspectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if seen.Container.HostConfig.Privileged == c.unprivileged.Load() {
		t.Errorf("privileged is %t, unprivileged %t", seen.Container.HostConfig.Privileged, c.unprivileged.Load())
	}
	result, err := c.Exec(t.Context(), second.Key, []string{"sh", "-c", "mkdir /sys/fs/cgroup/systemd/probe 2>/dev/null || mkdir /sys/fs/cgroup/probe; echo 1 > /proc/sys/net/ipv4/ip_forward && hostname"}, nil)
	if err != nil || result.ExitCode != 0 || strings.TrimSpace(string(result.Stdout)) != second.Name {
		t.Errorf("a node cannot make cgroups or write sysctls, or has the wrong name: %+v %s, %v", result, result.Stderr, err)
	}
	t.Logf("unprivileged: %t", c.unprivileged.Load())
}

func TestNameConflictsInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("taken")
	name := c.MachineName(spec.Key)
	foreign, err := c.api.ContainerCreate(t.Context(), client.ContainerCreateOptions{Name: name, Config: c.foreignContainerConfig()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.remove(context.Background(), foreign.ID) })
	_, err = c.CreateMachine(t.Context(), spec)
	var taken *NameTakenError
	if !errors.As(err, &taken) || taken.Name != name || !strings.Contains(err.Error(), "DockerMachine default/taken") || !strings.Contains(err.Error(), "docker rm -f "+name) {
		t.Fatalf("error is %v", err)
	}
	if found, err := c.Machine(t.Context(), spec.Key); err != nil || found.Exists || found.TakenBy == "" {
		t.Errorf("the machine is %+v, %v", found, err)
	}
	if err := c.DeleteMachine(t.Context(), spec.Key, spec.OwnerUID); err != nil {
		t.Error(err)
	}
	if _, err := c.api.ContainerInspect(t.Context(), foreign.ID, client.ContainerInspectOptions{}); err != nil {
		t.Errorf("the foreign container was deleted: %v", err)
	}

	// A foreign volume.
	spec = testSpec("volume")
	volume := VolumeName(c.managementID, spec.Key)
	if _, err := c.api.VolumeCreate(t.Context(), client.VolumeCreateOptions{Name: volume}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.removeVolume(context.Background(), volume) })
	if _, err := c.CreateMachine(t.Context(), spec); !errors.As(err, &taken) || taken.Kind != "volume" {
		t.Errorf("error is %v", err)
	}

	// An earlier object of the same name.
	spec = testSpec("again")
	mustCreateMachine(t, c, spec)
	spec.OwnerUID = "another"
	if _, err := c.CreateMachine(t.Context(), spec); !errors.As(err, &taken) || !strings.Contains(err.Error(), "earlier DockerMachine") {
		t.Errorf("error is %v", err)
	}

	// Another management cluster neither sees nor changes our containers.
	other, err := New(t.Context(), Options{ManagementID: c.managementID + "-other", Isolated: c.isolated})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	t.Cleanup(func() { other.removeAll(context.Background(), t) })
	if found, err := other.Machine(t.Context(), spec.Key); err != nil || found.Exists || found.TakenBy != "" {
		t.Errorf("another management cluster sees %+v, %v", found, err)
	}
	if theirs, err := other.CreateMachine(t.Context(), spec); err != nil || theirs.Name == name {
		t.Errorf("another management cluster created %+v, %v", theirs, err)
	}
}

func TestStaleVolumeIsReplacedInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("volume")
	machine := mustCreateMachine(t, c, spec)
	if result, err := c.Exec(t.Context(), spec.Key, []string{"sh", "-c", "echo old > /var/old"}, nil); err != nil || result.ExitCode != 0 {
		t.Fatalf("%s, %v", result.Stderr, err)
	}
	// As after a crash during a deletion.
	if _, err := c.api.ContainerRemove(t.Context(), machine.ID, client.ContainerRemoveOptions{Force: true}); err != nil {
		t.Fatal(err)
	}
	all, err := c.Machines(t.Context(), spec.Cluster)
	if err != nil || len(all) != 1 || all[0].Exists || !all[0].VolumeExists {
		t.Errorf("machines are %+v, %v", all, err)
	}
	mustCreateMachine(t, c, spec)
	if result, err := c.Exec(t.Context(), spec.Key, []string{"cat", "/var/old"}, nil); err != nil || result.ExitCode == 0 {
		t.Errorf("a new machine found the old one's state: %q, %v", result.Stdout, err)
	}
}

// With cgroup v1, a node with frozen processes does not exit when it is killed.
func TestFrozenMachineIsDeletedInDocker(t *testing.T) {
	if _, err := os.Stat("/sys/fs/cgroup/freezer"); err != nil {
		t.Skip("this host has no freezer of cgroup v1: frozen processes can be killed")
	}
	c := newTestClient(t)
	machine := mustCreateMachine(t, c, testSpec("one"))
	// An unprivileged machine first remounts its cgroups writable, which can take a moment.
	const freeze = `i=0
until mkdir /sys/fs/cgroup/freezer/pod; do [ $((i=i+1)) -lt 100 ] || exit 1; sleep 0.1; done
{ sleep 1000 >/dev/null 2>&1 & }
echo $! >/sys/fs/cgroup/freezer/pod/cgroup.procs && echo FROZEN >/sys/fs/cgroup/freezer/pod/freezer.state && cat /sys/fs/cgroup/freezer/pod/freezer.state`
	result, err := c.Exec(t.Context(), machine.Key, []string{"/bin/sh", "-c", freeze}, nil)
	if err != nil || result.ExitCode != 0 || !strings.HasPrefix(string(result.Stdout), "FR") {
		t.Fatalf("freeze: %+v, %v", result, err)
	}
	if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
		t.Fatal(err)
	}
	if after, err := c.Machine(t.Context(), machine.Key); err != nil || after.Exists || after.VolumeExists {
		t.Errorf("after the deletion: %+v, %v", after, err)
	}
	left, err := c.api.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: c.ownLabel()})
	if err != nil || len(left.Items) > 0 {
		t.Errorf("remaining containers: %+v, %v", left.Items, err)
	}
}

// The engine removes a thaw container only some time after its exit.
// In the last two rounds, the deletion of another cluster looks for leftover thaw containers at the same time.
func TestThawLeavesNoContainerInDocker(t *testing.T) {
	c := newTestClient(t)
	machine := mustCreateMachine(t, c, testSpec("one"))
	for round := range 4 {
		ctx, stop := context.WithCancel(t.Context())
		var sweeper sync.WaitGroup
		sweeper.Go(func() {
			for round > 1 && ctx.Err() == nil {
				if err := c.removeThawContainers(t.Context()); err != nil {
					t.Error(err)
				}
			}
		})
		thawed, err := c.thaw(t.Context(), machine.ID)
		stop()
		sweeper.Wait()
		if thawed || err != nil {
			t.Fatalf("round %d: thawed %t, %v; nothing was frozen", round, thawed, err)
		}
		left, err := c.api.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: c.ownLabel().Add("label", LabelRole+"="+string(roleThawer))})
		if err != nil || len(left.Items) > 0 {
			t.Fatalf("round %d: %d thaw containers remain, %v", round, len(left.Items), err)
		}
	}
}

// A paused machine stays paused, sends events for both changes, and can be deleted.
func TestPausedMachineInDocker(t *testing.T) {
	c := newTestClient(t)
	machine := mustCreateMachine(t, c, testSpec("one"))
	stream := c.Events(t.Context())
	await := func(action EventAction) {
		t.Helper()
		for {
			select {
			case event := <-stream:
				if event.Action == action {
					return
				}
			case <-time.After(eventually.Limit):
				t.Fatalf("no event %s", action)
			}
		}
	}
	await(ActionResync)
	pause(t, c, machine.ID)
	await(ActionPause)
	if err := c.StartMachine(t.Context(), machine.Key); err != nil {
		t.Error(err)
	}
	if seen, err := c.Machine(t.Context(), machine.Key); err != nil || seen.State != StatePaused {
		t.Errorf("it is %q, %v", seen.State, err)
	}
	if _, err := c.api.ContainerUnpause(t.Context(), machine.ID, client.ContainerUnpauseOptions{}); err != nil {
		t.Fatal(err)
	}
	await(ActionUnpause)
	pause(t, c, machine.ID)
	if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
		t.Fatal(err)
	}
	if after, err := c.Machine(t.Context(), machine.Key); err != nil || after.Exists || after.VolumeExists {
		t.Errorf("after the deletion: %+v, %v", after, err)
	}
}

// A deletion for another object of the same name keeps the container and its volume, also if only the volume exists.
func TestDeletionChecksOwnerInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("owned")
	machine := mustCreateMachine(t, c, spec)
	remove := func(uid string) Machine {
		t.Helper()
		if err := c.DeleteMachine(t.Context(), spec.Key, uid); err != nil {
			t.Fatal(err)
		}
		left, err := c.Machine(t.Context(), spec.Key)
		if err != nil {
			t.Fatal(err)
		}
		return left
	}
	if left := remove("another"); !left.Running() || left.VolumeOwnerUID != spec.OwnerUID {
		t.Errorf("after a deletion for an object with another UID the machine is %+v", left)
	}
	if err := c.remove(t.Context(), machine.ID); err != nil {
		t.Fatal(err)
	}
	if left := remove("another"); left.Exists || left.VolumeOwnerUID != spec.OwnerUID {
		t.Errorf("after a deletion for an object with another UID the volume is %+v", left)
	}
	if left := remove(spec.OwnerUID); left.Exists || left.VolumeExists {
		t.Errorf("after a deletion with its UID the machine is %+v", left)
	}
}
