// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"testing"
	"time"
)

func TestNameServersThatCoreDNSCannotUse(t *testing.T) {
	const file = "/etc/resolv.conf"
	for _, c := range []struct {
		servers []string
		want    string
	}{
		{nil, file}, {[]string{"192.0.2.1", "127.0.0.1"}, file}, {[]string{"::1"}, file}, {[]string{"192.0.2.127", "2001:db8::1"}, ""},
	} {
		facts, err := factsOf(report{"resolver": {file}, "nameserver": c.servers}, "", time.Now(), time.Now())
		if err != nil || facts.BadResolver != c.want {
			t.Errorf("%q: got %q and %v; want %q", c.servers, facts.BadResolver, err, c.want)
		}
	}
}
