// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// TestHostsLostQuorum switches off two of three control planes, and then all. Each time they return after the recovery.
func TestHostsLostQuorum(t *testing.T) {
	long.Case(t)
	var hosts []*testhosts.Host
	for i := range 7 {
		hosts = append(hosts, &testhosts.Host{Name: fmt.Sprint("h", i), Bare: true})
	}
	p := newHostPool(t, hosts...)
	p.addLostAndFound()
	p.add(nil, hosts...)
	r := newRestoreTest(p.managementCluster, p.s3Store(), 3, p.clusterFlags(3, 1)...)
	lose := func(t *testing.T, count int, value string, flags ...string) {
		r.snapshot()
		r.expectReturn(value, func() {
			var dead []*testhosts.Host
			var machines []string
			for _, node := range r.w.nodes(t)[:count] {
				host := p.hosts[node.Name]
				dead, machines = append(dead, host), append(machines, p.object(host).Spec.Claim.Machine)
				p.must(host.PowerOff(t.Context()))
			}
			p.expectRefusal(p.slipway("recover", "cluster", "demo", "--yes"), "two clusters would accept writes", "--fenced")
			r.recoverCluster(append(flags, "--fenced", strings.Join(machines, ","))...)
			p.expectStoppedOnReturn(t, dead)
		})
	}
	r.stage("two lost", func(t *testing.T) { lose(t, 2, "later") })
	r.stage("all lost", func(t *testing.T) { lose(t, 3, "saved", "--key", r.keyFile) })
	p.deleteAndCompare("demo")
}

// expectStoppedOnReturn starts the hosts together, as when the power returns.
func (p *hostPool) expectStoppedOnReturn(t *testing.T, dead []*testhosts.Host) {
	for _, host := range dead {
		p.waitForHost(host, hostsv1.HostQuarantined)
		p.must(host.PowerOn(t.Context()))
	}
	for _, host := range dead {
		eventually(t, hostTimeout, "the old member is stopped", func() string {
			if addresses, _ := host.Run(t.Context(), "cat /proc/net/fib_trie"); strings.Contains(addresses, " "+p.network.VirtualIP()+"\n") {
				t.Errorf("%s has taken the endpoint", host.Name)
			}
			if output, err := host.Run(t.Context(), "test -e /var/lib/slipway/host/done/stop && ! grep -qas '^etcd' /proc/[0-9]*/cmdline"); err != nil {
				return fmt.Sprint(err, output)
			}
			return ""
		})
		p.mustSlipway("host", "release", p.object(host).Name)
	}
}
