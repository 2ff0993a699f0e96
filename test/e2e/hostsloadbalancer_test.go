// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// TestHostsLoadBalancer moves a control plane to a Host in another subnet, behind HAProxy with the configuration of the manual.
func TestHostsLoadBalancer(t *testing.T) {
	long.Case(t)
	first, second := &testhosts.Host{Name: "first"}, &testhosts.Host{Name: "second", Remote: true}
	p := newHostPool(t, first, second)
	manual, err := os.ReadFile(filepath.Join(repoRoot, "docs/guides/hosts.md"))
	p.must(err)
	_, configuration, _ := strings.Cut(string(manual), "```haproxy\n")
	configuration, _, _ = strings.Cut(configuration, "```")
	addresses := strings.NewReplacer("10.0.0.11", first.Address, "10.0.0.12", second.Address, "10.0.0.13", p.network.SecondVirtualIP())
	p.must(p.network.StartHAProxy(t.Context(), addresses.Replace(configuration)))

	p.add(nil, first)
	p.mustSlipway("create", "cluster", "demo", "--kubernetes-version", version, "--provider", "hosts", "--addons", "none",
		"--endpoint", p.network.VirtualIP()+":443", "--load-balancer", "--wait=9m")
	p.waitForCluster(keyOf("demo"), 1, 0)
	if got := p.on(first, "ip -o address"); strings.Contains(got, p.network.VirtualIP()+"/") {
		t.Errorf("the control plane has taken the load balancer's address:\n%s", got)
	}

	p.add(nil, second)
	p.mustSlipway("rollout", "restart", "kcp/demo-control-plane")
	eventually(t, creationTimeout+hostTimeout, "the first Host is free again", func() string {
		if state := p.object(first).Status.State; state != hostsv1.HostAvailable {
			return "it is " + string(state)
		}
		return ""
	})
	if node := p.waitForCluster(keyOf("demo"), 1, 0).nodes(t)[0]; node.Name != second.Name {
		t.Errorf("the control plane is on %s", node.Name)
	}
	p.deleteAndCompare("demo")
}
