// SPDX-License-Identifier: Apache-2.0

package ports

import (
	"net"
	"testing"
)

func TestWarningOfAnAddressOfContainers(t *testing.T) {
	assigned := []net.Addr{&net.IPNet{IP: net.ParseIP("192.168.16.1"), Mask: net.CIDRMask(20, 32)}}
	for _, test := range []struct {
		address, name string
		warns         bool
	}{
		{"192.168.16.1", "br-0123456789ab", true},
		{"192.168.16.1", "br-lan", false},
		{"0.0.0.0", "br-0123456789ab", false},
		{"", "br-0123456789ab", false},
	} {
		if got := bridgeWarning(test.address, test.name, assigned); (got != "") != test.warns {
			t.Errorf("%q on %s: got %q", test.address, test.name, got)
		}
	}
}
