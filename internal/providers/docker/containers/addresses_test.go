// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"net/netip"
	"testing"
)

func TestChooseAddress(t *testing.T) {
	subnet := netip.MustParsePrefix("172.18.0.0/24")
	used := map[netip.Addr]string{}
	first, ok := chooseAddress(subnet, "a", used, 0)
	if again, _ := chooseAddress(subnet, "a", used, 0); !ok || again != first {
		t.Errorf("the choice is not deterministic: %s, then %s", first, again)
	}
	for i := 0; ; i++ {
		address, ok := chooseAddress(subnet, "a", used, 0)
		if !ok {
			if i != 126 {
				t.Errorf("got %d addresses, want 126", i)
			}
			break
		}
		if used[address] != "" || !subnet.Contains(address) || lowerHalf(subnet).Contains(address) || address == lastHost(subnet) || address == netip.MustParseAddr("172.18.0.255") {
			t.Fatalf("address %s must not be assigned", address)
		}
		used[address] = "somebody"
	}
	for _, bad := range []string{"10.0.0.0/30", "fd00::/64"} {
		if _, ok := chooseAddress(netip.MustParsePrefix(bad), "a", nil, 0); ok {
			t.Errorf("%s returns an address", bad)
		}
	}
	if got := lastHost(netip.MustParsePrefix("172.18.0.0/16")).String(); got != "172.18.255.254" {
		t.Errorf("last host is %s", got)
	}
	if got := lowerHalf(netip.MustParsePrefix("172.18.0.0/16")).String(); got != "172.18.0.0/17" {
		t.Errorf("lower half is %s", got)
	}
}

func TestServiceAddressesStayFree(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	balancer := mustCreateLoadBalancer(t, c, LoadBalancerSpec{})
	kept, err := c.ServiceAddresses(t.Context(), balancer.Address)
	if err != nil || len(kept) != 32 || kept[0] != balancer.Address.Next() {
		t.Fatalf("got %v, %v", kept, err)
	}
	// With the same name, the search of another process starts at the load balancer.
	next, err := engine.client(Options{}).findFreeAddress(t.Context(), Network{Subnet: balancer.Subnet}, balancer.Name, RoleWorker)
	if err != nil || next != kept[31].Next() {
		t.Errorf("the next container gets %s, %v", next, err)
	}
	if got := serviceAddresses(balancer.Subnet, balancer.Address, map[netip.Addr]string{kept[3]: "an older container"}); len(got) != 3 {
		t.Errorf("next to an older container: %v", got)
	}
	if got := serviceAddresses(balancer.Subnet, balancer.Subnet.Addr().Next(), nil); got != nil {
		t.Errorf("in the engine's half: %v", got)
	}
}

// reserveMeanwhile lets another process reserve a load balancer between the next choice of an address and the creation of its container.
func (e *fakeEngine) reserveMeanwhile(address netip.Addr) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.fail = func(call string) (int, string) {
		if call == "POST /containers/create" {
			labels := map[string]string{LabelManagementCluster: "m1", LabelRole: string(RoleLoadBalancer), LabelAddress: address.String()}
			e.containers["other"] = &fakeContainer{ID: "other", Name: "other", State: "created", Labels: labels}
		}
		return 0, ""
	}
}

func TestNewContainerAvoidsAddressesReservedMeanwhile(t *testing.T) {
	for name, create := range map[string]func(*Client) Container{
		"load balancer": func(c *Client) Container { return mustCreateLoadBalancer(t, c, LoadBalancerSpec{}).Container },
		"machine": func(c *Client) Container {
			machine, err := c.CreateMachine(t.Context(), MachineSpec{Key: demo, Cluster: demo, Role: RoleWorker, Image: testImage})
			if err != nil {
				t.Fatal(err)
			}
			return machine.Container
		},
	} {
		wanted := create(newFakeEngine(t).client(Options{})).Address
		for use, other := range map[string]netip.Addr{"endpoint": wanted, "Services": wanted.Prev()} {
			engine := newFakeEngine(t)
			engine.reserveMeanwhile(other)
			if got := create(engine.client(Options{})); !got.Running() || got.Address == wanted {
				t.Errorf("the %s is %s at %s; another cluster has %s for its %s", name, got.State, got.Address, wanted, use)
			}
		}
	}
}
