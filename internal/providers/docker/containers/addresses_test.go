// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"net/netip"
	"testing"
)

func TestChooseAddress(t *testing.T) {
	subnet := netip.MustParsePrefix("172.18.0.0/24")
	used := map[netip.Addr]string{}
	first, ok := chooseAddress(subnet, "a", used)
	if again, _ := chooseAddress(subnet, "a", used); !ok || again != first {
		t.Errorf("the choice is not deterministic: %s, then %s", first, again)
	}
	for i := 0; ; i++ {
		address, ok := chooseAddress(subnet, "a", used)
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
		if _, ok := chooseAddress(netip.MustParsePrefix(bad), "a", nil); ok {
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
