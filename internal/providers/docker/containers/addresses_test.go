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
	next, err := engine.client(Options{}).findFreeAddress(t.Context(), Network{Subnet: balancer.Subnet}, balancer.Name, 0)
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
