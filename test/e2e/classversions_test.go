// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// TestClassVersions takes a running cluster on hosts from the first version of its built-in class to the current one, and then lets the
// file decide.
func TestClassVersions(t *testing.T) {
	long.Case(t)
	hosts, stranger := []*testhosts.Host{{Name: "server-1"}, {Name: "server-2"}}, &testhosts.Host{Name: "stranger"}
	c := hostCluster{hostPool: newHostPool(t, hosts...)}
	c.add(nil, hosts...)
	c.must(c.network.Start(t.Context(), stranger))
	file := c.productionFile(version)
	file.replace(builtin.Hosts, builtin.HostsV1)
	file.replace(protectionLines, "") // a protected cluster would keep its pruned settings
	file.replace("      replicas: 3\n", "      replicas: 1\n    workers:\n      machineDeployments:\n      - {class: worker, name: general, replicas: 1}\n")
	file.addVariable("nodeLabels", "{disk: fast}")
	file.addVariable("kubeletFlags", `{max-pods: "100"}`)
	file.addVariable("certNames", "[api.example.com]")
	file.apply("--wait=9m")
	c.w = c.waitForCluster(keyOf("prod"), 1, 1)
	const open, anchor = "  network: {closeInternalPorts: false}\n", "  updateStrategy:"
	expectKubelets := func(t *testing.T, want string) {
		for _, host := range hosts {
			if got := c.openPorts(stranger, host.Address, "10250"); got != want {
				t.Errorf("a stranger reaches %q on %s, want %q", got, host.Name, want)
			}
		}
	}
	c.step("applied means seen", func(t *testing.T) {
		expectKubelets(t, "")
		file.replace(anchor, open+anchor)
		file.apply("--wait=3m")
		expectKubelets(t, "10250")
	})
	c.step("version 1 keeps a value", func(t *testing.T) {
		file.replace(open, "")
		expectParts(t, file.apply("--wait=1m"), "network.closeInternalPorts=false is kept")
		expectParts(t, c.mustSlipway("describe", "cluster", "prod"), "ClusterSettings/prod (kept)")
		expectKubelets(t, "10250")
	})
	c.step("version 2 replaces nothing", func(t *testing.T) {
		running := func() string {
			return c.kubectl("", "get", "machines", "-o=jsonpath={.items[*].metadata.uid} {.items[*].metadata.generation}").stdout + " " +
				c.w.kubectl("", "get", "pods", "-A", "-o=jsonpath={.items[*].status.containerStatuses[*].containerID}").stdout
		}
		before := running()
		file.replace(builtin.HostsV1, builtin.Hosts)
		output := file.apply("--wait=3m")
		logf(t, "%s", output)
		expectParts(t, output, "network.closeInternalPorts: false -> true (ClusterClass/"+builtin.Hosts+")")
		expectKubelets(t, "")
		if after := running(); after != before {
			t.Errorf("the Machines and containers were %s, and are %s", before, after)
		}
	})
	c.step("pruned settings", func(t *testing.T) { c.testPrunedSettings(t, file) })
	c.step("a command says that it overrides", func(t *testing.T) {
		expectParts(t, c.slipway("addons", "disable", "prod", "metrics", "--dry-run").stderr, "This overrides addons of ClusterSettings/prod")
	})
	c.deleteAndCompare("prod")
}

func (c hostCluster) testPrunedSettings(t *testing.T, file *clusterFile) {
	c.mustKubectl("", "delete", "clustersettings", "prod")
	eventually(t, 3*time.Minute, "the load balancer and the object for the deleted settings are gone", func() string {
		return c.kubectl("", "get", "clustersettings", "-o=name").stdout +
			c.w.kubectl("", "get", "daemonsets", "-A", "-l", addons.Label+"="+addons.LoadBalancer, "-o=name").stdout
	})
	expectParts(t, c.kubectl("", "get", "events", "--field-selector=reason=SettingsRemoved").stdout, "loses the add-on load-balancer")
	file.apply("--wait=5m")
	c.w.expectLoadBalancerAt(t, c.network.SecondVirtualIP())
}
