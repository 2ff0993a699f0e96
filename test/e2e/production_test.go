// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustercheck"
	"github.com/slipway-project/slipway/test/testhosts"
)

// TestProduction turns three empty hosts into the cluster of examples/production.yaml and back. They have no firewall, so only the defaults
// of the built-in class close their ports.
func TestProduction(t *testing.T) {
	t.Parallel()
	hosts := []*testhosts.Host{{Name: "server-1"}, {Name: "server-2"}, {Name: "server-3"}}
	c := hostCluster{hostPool: newHostPool(t, hosts...)}
	c.add(nil, hosts...)
	file := c.productionFile(version)
	logf(t, "%s", file.apply("--wait=9m"))
	c.w = c.waitForCluster(keyOf("prod"), 3, 0)
	c.w.expectVersions(t, true, version, version, version)
	c.w.expectVoters(t, 3)

	c.step("check", c.w.testAllChecksPass)
	c.step("settings", func(t *testing.T) {
		c.mustKubectl("", "wait", "clustersettings/prod", "--for=condition=SettingsApplied", "--timeout=2m")
		c.w.expectLoadBalancerAt(t, c.network.SecondVirtualIP())
		c.expectPlanInPlace(t, *file)
	})
	c.step("closed ports", func(t *testing.T) {
		stranger := &testhosts.Host{Name: "stranger"}
		c.must(c.network.Start(t.Context(), stranger))
		c.expectClosed(stranger, hosts...)
		const internal = "2379 2380 7947 10250"
		if got := c.openPorts(hosts[0], hosts[1].Address, internal); got != internal {
			t.Errorf("of the ports %s, another node reaches only %q", internal, got)
		}
	})
	c.step("safe defaults", c.w.testSafeDefaultsOnHosts)
	c.step("volumes", c.w.testVolumes)
	c.step("protection", c.testProtection)
	c.step("second apply", func(t *testing.T) { c.testSecondApply(t, file) })
	c.deleteAndCompare("prod")
}

// testAllChecksPass names the checks of add-ons and policies, because slipway check also succeeds if a cluster has none of them.
func (w *workloadCluster) testAllChecksPass(t *testing.T) { w.expectChecksPass(t, "load-balancer") }

func (w *workloadCluster) expectChecksPass(t *testing.T, further ...string) {
	results := w.check(t, "4m", 0)
	for _, name := range append(strings.Fields("pods logs exec network service dns policy volume metrics cleanup"), further...) {
		if results[name].Status != clustercheck.Passed {
			t.Errorf("the check %s has the result %+v", name, results[name])
		}
	}
}

// expectLoadBalancerAt needs a cluster that has no other free address.
func (w *workloadCluster) expectLoadBalancerAt(t *testing.T, address string) {
	t.Helper()
	w.mustKubectl(t, "", "create", "service", "loadbalancer", "address", "--tcp=80")
	defer w.mustKubectl(t, "", "delete", "service", "address")
	eventually(t, reportTimeout, "a new Service gets the address "+address, func() string {
		return unless(w.kubectl("", "get", "service", "address", "-o=jsonpath={.status.loadBalancer.ingress[0].ip}").stdout, address)
	})
}

// expectPlanInPlace edits a copy of the file. Without its updateStrategy, the edit would need a fourth host.
func (m *managementCluster) expectPlanInPlace(t *testing.T, file clusterFile) {
	file.addVariable("kubeletFlags", `{max-pods: "100"}`)
	var forecast struct{ Actions []struct{ Do, Target string } }
	output := m.mustSlipway("plan", "-f", file.save(), "-o", "json")
	m.must(json.Unmarshal([]byte(output), &forecast))
	counts := map[string]int{}
	for _, action := range forecast.Actions {
		if strings.HasPrefix(action.Target, "Machine ") {
			counts[action.Do]++
		}
	}
	if counts["update in place"] != 3 || counts["create"]+counts["delete"] > 0 {
		t.Errorf("for a new flag of the kubelets, the plan has %v; want three Machines updated in place:\n%s", counts, output)
	}
}

// testSecondApply also shows that the file does not take away the defaults that controllers have added to its objects.
func (c hostCluster) testSecondApply(t *testing.T, file *clusterFile) {
	specs := func() string {
		return c.kubectl("", "get", "clusters,clustersettings,kubeadmcontrolplanes,machines",
			`-o=jsonpath={range .items[*]}{.kind} {.metadata.uid} {.metadata.generation}{"\n"}{end}`).stdout
	}
	before := specs()
	expectParts(t, file.apply("--wait=2m"), "Nothing to apply")
	c.w.testSettled(t)
	if after := specs(); after != before || after == "" {
		t.Errorf("the objects and their generations were\n%s\nand are\n%s", before, after)
	}
}
