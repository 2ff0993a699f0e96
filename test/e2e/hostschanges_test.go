// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"strings"
	"testing"
)

// testChangedHost expects findings for changes of a worker's host, which keeps its machine.
func (c hostCluster) testChangedHost(t *testing.T) {
	worker := c.hosts[c.w.nodes(t)[4].Name]
	if worker.Bare {
		worker = c.hosts[c.w.nodes(t)[3].Name]
	}
	before := c.object(worker)
	c.on(worker, "echo 127.0.1.1 renamed >>/etc/hosts") // else each sudo waits for a name server
	c.on(worker, "hostname renamed; nft 'table inet wall { chain c { type filter hook input priority 0; tcp dport 10250 tcp flags syn reject; }; }'")
	got := c.slipway("host", "check", before.Name)
	c.on(worker, "hostname "+worker.Name+"; nft delete table inet wall")
	text := strings.Join(strings.Fields(got.stdout), " ")
	if got.exitCode == 0 || !containsAll(text, []string{"blocks the ports 10250", "Warning (Identity): the host name is renamed"}) {
		t.Errorf("want findings of the firewall and the name, got %s", got)
	}
	c.mustSlipway("host", "check", before.Name)
	if claim := c.object(worker).Spec.Claim; claim == nil || *claim != *before.Spec.Claim {
		t.Errorf("the claim has changed to %+v", claim)
	}
}
