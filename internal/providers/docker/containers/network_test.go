// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/system/reachability"
)

// ensureNetwork creates the network as the first step of creating a container.
func ensureNetwork(t *testing.T, c *Client) (Network, error) {
	c.createMu.Lock()
	defer c.createMu.Unlock()
	return c.ensureNetwork(t.Context(), netip.Addr{})
}

func mustEnsureNetwork(t *testing.T, c *Client) {
	t.Helper()
	if _, err := ensureNetwork(t, c); err != nil {
		t.Fatal(err)
	}
}

func TestDeleteUnusedNetwork(t *testing.T) {
	engine := newFakeEngine(t)
	file := filepath.Join(t.TempDir(), "container-engine.json")
	c := engine.client(Options{RecordPath: file})
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	// A probe network left by a crash, and a foreign network with a similar name.
	engine.networks["probe"] = &fakeNetwork{ID: "probe", Name: c.probeNetworkName(), Labels: map[string]string{LabelManagementCluster: "m1", labelProbe: "true"}}
	engine.networks["foreign"] = &fakeNetwork{ID: "foreign", Name: c.NetworkName() + "-mine"}
	if gone, err := c.DeleteNetwork(t.Context()); gone || err != nil || len(engine.networks) != 2 || readRecordFile(t, file) == "" {
		t.Errorf("while in use: deleted %t, %v; networks %v, record %q", gone, err, engine.networks, readRecordFile(t, file))
	}
	if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
		t.Fatal(err)
	}
	// Engines before API 1.44 allow duplicate names.
	engine.networks["double"] = &fakeNetwork{ID: "double", Name: c.NetworkName(), Labels: map[string]string{LabelManagementCluster: "m1"}}
	for range 2 {
		if gone, err := c.DeleteNetwork(t.Context()); !gone || err != nil || len(engine.networks) != 1 {
			t.Errorf("while unused: deleted %t, %v; networks %v", gone, err, engine.networks)
		}
	}
	if text := readRecordFile(t, file); text != "" {
		t.Errorf("the record outlives the network: %s", text)
	}
}

func TestDeleteNetworkErrors(t *testing.T) {
	for text, used := range map[string]bool{
		"error while removing network: network x id y has active endpoints": true,
		"network is being used": true,
		"driver is on fire":     false,
	} {
		engine := newFakeEngine(t)
		c := engine.client(Options{})
		mustEnsureNetwork(t, c)
		engine.fail = func(call string) (int, string) {
			if strings.HasPrefix(call, "DELETE /networks/") {
				return 403, text
			}
			return 0, ""
		}
		if gone, err := c.DeleteNetwork(t.Context()); gone || (err == nil) != used {
			t.Errorf("%q: deleted %t, %v", text, gone, err)
		}
	}
}

// Another process may delete the network between a container's creation and its start: the container is then
// recreated.
func TestNetworkRemovedBeforeStart(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	engine.fail = func(call string) (int, string) {
		if !strings.HasSuffix(call, "/start") || len(engine.networks) == 0 || engine.lastID > 3 {
			return 0, ""
		}
		clear(engine.networks)
		return 404, "failed to set up container networking: network " + c.NetworkName() + " not found"
	}
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil || !machine.Running() || len(engine.networks) != 1 || len(engine.containers) != 1 {
		t.Errorf("machine is %+v, %v; networks %v, containers %v", machine, err, engine.networks, engine.containers)
	}
}

// A crash can leave a thaw container, and a record without a network.
func TestDeleteNetworkAfterCrash(t *testing.T) {
	engine := newFakeEngine(t)
	file := filepath.Join(t.TempDir(), "container-engine.json")
	c := engine.client(Options{RecordPath: file})
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
		t.Fatal(err)
	}
	engine.networks = map[string]*fakeNetwork{}
	for _, state := range []State{StateCreated, StateExited, StateRemoving, StateDead} {
		engine.containers["thawer"] = &fakeContainer{
			ID: "thawer", Name: "busy", State: string(state), Labels: map[string]string{LabelManagementCluster: "m1", LabelRole: string(roleThawer)},
		}
		if gone, err := c.DeleteNetwork(t.Context()); !gone || err != nil || len(engine.containers) > 0 {
			t.Errorf("with a thaw container that is %s: deleted %t, %v; containers %v", state, gone, err, engine.containers)
		}
	}
	if text := readRecordFile(t, file); text != "" || RecordedHost(file) != "" {
		t.Errorf("the record outlives the network: %s", text)
	}
}

func TestStuckThawContainerHoldsUpOnlyTheLastCluster(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	engine.containers["thawer"] = &fakeContainer{
		ID: "thawer", Name: "stuck", State: string(StateRemoving), RemovalError: "device or resource busy",
		Labels: map[string]string{LabelManagementCluster: "m1", LabelRole: string(roleThawer)},
	}
	if gone, err := c.DeleteNetwork(t.Context()); gone || err != nil {
		t.Errorf("beside a machine: deleted %t, %v", gone, err)
	}
	if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
		t.Fatal(err)
	}
	if gone, err := c.DeleteNetwork(t.Context()); gone || err == nil || !strings.Contains(err.Error(), "stuck: device or resource busy") {
		t.Errorf("alone: deleted %t, %v", gone, err)
	}
	engine.containers["thawer"].State = string(StateRunning)
	if gone, err := c.DeleteNetwork(t.Context()); !gone || err != nil || len(engine.networks) > 0 || engine.containers["thawer"] == nil {
		t.Errorf("while it runs: deleted %t, %v; containers %v", gone, err, engine.containers)
	}
}

func TestNetworkHasTheEnginesMTU(t *testing.T) {
	const option = "com.docker.network.driver.mtu"
	engine := newFakeEngine(t)
	engine.networks["bridge"] = &fakeNetwork{ID: "bridge", Name: "bridge", Options: map[string]string{option: "1380"}}
	created, err := ensureNetwork(t, engine.client(Options{}))
	if err != nil || engine.networks[created.ID].Options[option] != "1380" {
		t.Errorf("%+v, %v", engine.networks[created.ID], err)
	}
}

// Docker 20.10 offers another subnet each time.
func TestNetworkReturnsInItsSubnet(t *testing.T) {
	for taken, want := range map[bool]string{false: "172.29.0.0/16", true: "172.18.0.0/16"} {
		engine, options := newFakeEngine(t), Options{RecordPath: filepath.Join(t.TempDir(), "container-engine.json")}
		first := engine.client(options)
		engine.networks["old"] = &fakeNetwork{
			ID: "old", Name: first.NetworkName(), Subnet: "172.29.0.0/16", Labels: map[string]string{LabelManagementCluster: "m1"},
		}
		mustEnsureNetwork(t, first)
		clear(engine.networks)
		engine.fail = func(call string) (int, string) {
			if taken && strings.HasSuffix(call, "/networks/create") {
				taken = false
				return 403, "Pool overlaps with other one on this address space"
			}
			return 0, ""
		}
		if got, err := ensureNetwork(t, engine.client(options)); err != nil || got.Subnet.String() != want {
			t.Errorf("got %s, %v; want %s", got.Subnet, err, want)
		}
	}
}

// The record went with the last cluster, which then returns from a backup.
func TestNetworkReturnsAroundAnEndpoint(t *testing.T) {
	for _, c := range []struct {
		endpoint string
		had      bool
		pools    int
		want     string
	}{
		{"10.3.9.9", true, 9, "10.3.0.0/16"},
		{"10.3.9.9", false, 9, "172.18.0.0/16"}, // the user routes it to the load balancer
		{"10.3.9.9", true, 2, "172.18.0.0/16"},
		{"192.0.2.1", true, 2 * maxProbes, "172.18.0.0/16"},
	} {
		engine := newFakeEngine(t)
		engine.fail = func(call string) (int, string) {
			if strings.HasSuffix(call, "/networks/create") && len(engine.networks) == c.pools {
				return 400, "all predefined address pools have been fully subnetted"
			}
			return 0, ""
		}
		got := mustCreateLoadBalancer(t, engine.client(Options{}), LoadBalancerSpec{Address: netip.MustParseAddr(c.endpoint), HadAddress: c.had})
		isAtEndpoint := got.Address.String() == c.endpoint
		if got.Subnet.String() != c.want || got.Subnet.Contains(netip.MustParseAddr(c.endpoint)) != isAtEndpoint || len(engine.networks) != 1 {
			t.Errorf("%+v: it is at %s in %s, with %d networks", c, got.Address, got.Subnet, len(engine.networks))
		}
	}
}

func TestTakenSubnetIsNotSearched(t *testing.T) {
	engine := newFakeEngine(t)
	engine.networks["other"] = &fakeNetwork{ID: "other", Name: "other", Subnet: "10.3.0.0/16"}
	mustCreateLoadBalancer(t, engine.client(Options{}), LoadBalancerSpec{Address: netip.MustParseAddr("10.3.9.9"), HadAddress: true})
	if created := engine.countCalls("/networks/create"); created != 2 {
		t.Errorf("it has created %d networks", created)
	}
}

func TestRootlessEngineIsRefused(t *testing.T) {
	engine := newFakeEngine(t)
	engine.Security = []string{"name=cgroupns", "name=rootless"}
	_, err := engine.client(Options{}).CreateMachine(t.Context(), testSpec("one"))
	if err == nil || !strings.Contains(err.Error(), "rootless") || len(engine.networks)+len(engine.containers) > 0 {
		t.Errorf("%v; networks %v, containers %v", err, engine.networks, engine.containers)
	}
}

func TestDockerDesktopIsRefused(t *testing.T) {
	engine := newFakeEngine(t)
	engine.System = "Docker Desktop"
	_, err := engine.client(Options{}).CreateMachine(t.Context(), testSpec("one"))
	if !errors.Is(err, reachability.ErrUnreachable) || len(engine.networks)+len(engine.containers) > 0 {
		t.Errorf("%v; networks %v, containers %v", err, engine.networks, engine.containers)
	}
}
