// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// The controllers run in a Pod on node "node", which is a container at 172.20.0.2.
func TestOwnNodeIsConnected(t *testing.T) {
	for name, test := range map[string]struct {
		node      KubernetesNode
		connected bool
	}{
		"a container of this engine":    {KubernetesNode{Name: "node", Address: netip.MustParseAddr("172.20.0.2")}, true},
		"a machine of the same name":    {KubernetesNode{Name: "node", Address: netip.MustParseAddr("192.0.2.7")}, false},
		"a machine":                     {KubernetesNode{Name: "machine", Address: netip.MustParseAddr("192.0.2.7")}, false},
		"unknown, because not in a Pod": {KubernetesNode{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			engine := newFakeEngine(t)
			engine.containers["node-id"] = &fakeContainer{ID: "node-id", Name: "node", State: "running", Address: "172.20.0.2", Network: "kind"}
			c := engine.client(Options{Node: test.node})
			machine, err := c.CreateMachine(t.Context(), testSpec("one"))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Machines(t.Context(), testSpec("one").Cluster); err != nil {
				t.Fatal(err)
			}
			network, err := c.Network(t.Context())
			if err != nil || !network.Exists {
				t.Fatalf("network is %+v, %v", network, err)
			}
			if _, connected := engine.networks[network.ID].Aliases["node-id"]; connected != test.connected {
				t.Errorf("the node is connected: %t, want %t", connected, test.connected)
			}

			// The connection does not keep the network.
			if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
				t.Fatal(err)
			}
			if deleted, err := c.DeleteNetwork(t.Context()); !deleted || err != nil {
				t.Errorf("the network remains: %v", err)
			}
		})
	}
}

// Containers that a user has connected keep the network.
func TestForeignConnectionsStay(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	mustEnsureNetwork(t, c)
	engine.containers["mine"] = &fakeContainer{ID: "mine", Name: "mine", State: "running", Network: "kind"}
	for _, network := range engine.networks {
		network.Aliases = map[string][]string{"mine": {"mine"}}
	}
	if deleted, err := c.DeleteNetwork(t.Context()); deleted || err != nil {
		t.Errorf("the network was deleted: %t, %v", deleted, err)
	}
	if slices.ContainsFunc(engine.calls, func(call string) bool { return strings.HasSuffix(call, "/disconnect") }) {
		t.Errorf("a foreign container was disconnected: %v", engine.calls)
	}
}

func TestNodeFromEnvironment(t *testing.T) {
	for _, test := range []struct {
		name, address string
		want          KubernetesNode
		problem       string
	}{
		{"", "", KubernetesNode{}, ""},
		{"node", "", KubernetesNode{}, ""},
		{"node", "172.20.0.2", KubernetesNode{Name: "node", Address: netip.MustParseAddr("172.20.0.2")}, ""},
		{"node", "somewhere", KubernetesNode{}, NodeAddressVariable},
	} {
		t.Setenv(NodeNameVariable, test.name)
		t.Setenv(NodeAddressVariable, test.address)
		got, err := NodeFromEnvironment()
		if got != test.want || (err != nil) != (test.problem != "") || err != nil && !strings.Contains(err.Error(), test.problem) {
			t.Errorf("%+v: got %+v, %v", test, got, err)
		}
	}
}
