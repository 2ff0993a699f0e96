// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// hostCluster is a cluster of three control planes and two workers on six hosts.
type hostCluster struct {
	*hostPool
	w *workloadCluster
}

// TestHostsLife follows one cluster from empty hosts to empty hosts.
func TestHostsLife(t *testing.T) {
	long.Case(t)
	hosts := []*testhosts.Host{{Name: "a1"}, {Name: "a2"}, {Name: "b1", Bare: true}, {Name: "b2"}, {Name: "c1"}, {Name: "c2"}}
	c := hostCluster{hostPool: newHostPool(t, hosts...)}
	c.addLostAndFound()
	for pair := range slices.Chunk(hosts, 2) {
		c.add([]string{"--failure-domain", pair[0].Name[:1]}, pair...)
	}
	start := time.Now()
	c.mustSlipway(append([]string{"create", "cluster", "demo", "--kubernetes-version", talkFrom, "--wait=9m"}, c.clusterFlags(3, 2)...)...)
	t.Logf("created after %.0f s", time.Since(start).Seconds())
	c.w = c.waitForCluster(keyOf("demo"), 3, 2)
	c.w.expectAddonsRunNow(t, talkFrom)
	c.w.expectVoters(t, 3)
	c.expectSpread(t)

	c.step("pods", func(t *testing.T) { c.w.testPods(t, 2) })
	c.step("upgrade", c.testUpgrade)
	c.step("pods after the upgrade", func(t *testing.T) { c.w.testPods(t, 2) })
	c.step("host name", func(t *testing.T) { c.expectNameKept(t, c.w) })
	c.step("changed host", c.testChangedHost)
	c.step("API server dies", c.testAPIServerDies)
	c.step("holder dies", c.testHolderDies)
	c.step("worker is off", c.testWorkerIsOff)
	c.step("no spare", c.testNoSpare)
	c.deleteAndCompare("demo")
}

func (c hostCluster) expectSpread(t *testing.T) {
	t.Helper()
	var domains []string
	for _, node := range c.w.nodes(t)[:3] {
		domains = append(domains, c.object(c.hosts[node.Name]).Spec.FailureDomain)
	}
	if slices.Sort(domains); !slices.Equal(domains, []string{"a", "b", "c"}) {
		t.Errorf("the control planes are in the failure domains %v", domains)
	}
}

func (c hostCluster) testUpgrade(t *testing.T) {
	stopProbes := c.w.expectAllAnswered(t)
	c.mustSlipway("upgrade", "cluster", "demo", "--to", talkTo, "--wait=19m")
	c.waitForCluster(c.w.key, 3, 2)
	c.w.expectAddons(t, talkTo)
	stopProbes()
	c.w.expectVoters(t, 3)
	c.expectSpread(t)
	c.w.expectVersions(t, true, talkTo, talkTo, talkTo)
	c.w.expectVersions(t, false, talkTo, talkTo)
}

// holder waits until exactly one host has the virtual IP. A host that is off has none.
func (c hostCluster) holder(t *testing.T, not *testhosts.Host) *testhosts.Host {
	t.Helper()
	var holders []*testhosts.Host
	eventually(t, reportTimeout, "one host has the virtual IP", func() string {
		holders = nil
		var names []string
		for _, host := range c.hosts {
			if addresses, _ := host.Run(t.Context(), "cat /proc/net/fib_trie"); strings.Contains(addresses, " "+c.network.VirtualIP()+"\n") {
				holders, names = append(holders, host), append(names, host.Name)
			}
		}
		if len(holders) != 1 || holders[0] == not {
			return fmt.Sprint("the holders are ", names)
		}
		return ""
	})
	return holders[0]
}

// expectFailover causes a fault on the holder of the virtual IP while a client sends requests, and returns that host.
func (c hostCluster) expectFailover(t *testing.T, fault func(*testhosts.Host)) *testhosts.Host {
	t.Helper()
	old := c.holder(t, nil)
	probe := c.w.probeAPI(t)
	fault(old)
	logf(t, "the virtual IP has moved from %s to %s", old.Name, c.holder(t, old).Name)
	eventually(t, stalledFor, "the API answers at the virtual IP", func() string {
		if got := c.w.kubectl("", "get", "namespace", "default", "--request-timeout=2s"); got.exitCode != 0 {
			return got.String()
		}
		return ""
	})
	probe.stopAndLog()
	return old
}

func (c hostCluster) testAPIServerDies(t *testing.T) {
	const kill = `kill -KILL $(grep -las '^kube-apiserver' /proc/[0-9]*/cmdline | cut -d / -f 3)`
	old := c.expectFailover(t, func(host *testhosts.Host) { c.on(host, kill) })
	eventually(t, hostTimeout, "the API server is back", func() string {
		if got := c.w.kubectl("", "--server", "https://"+old.Address+":6443", "get", "--raw", "/readyz"); got.exitCode != 0 {
			return got.String()
		}
		return ""
	})
}

func (c hostCluster) spare(t *testing.T) *testhosts.Host {
	t.Helper()
	for _, host := range c.hosts {
		if c.object(host).Spec.Claim == nil {
			return host
		}
	}
	t.Fatal("no Host is free")
	return nil
}

func (c hostCluster) testHolderDies(t *testing.T) {
	spare := c.spare(t)
	dead := c.expectFailover(t, func(host *testhosts.Host) { c.must(host.PowerOff(t.Context())) })
	name, machine := c.object(dead).Name, c.object(dead).Spec.Claim.Machine
	c.mustKubectl("", "delete", "machine", machine, "--timeout=8m")
	c.waitForHost(dead, hostsv1.HostQuarantined)
	c.expectCondition(hostsv1.HostKind, keyOf(name), "may still run its node", "slipway host release "+name)
	c.waitForCluster(c.w.key, 3, 2)
	c.w.expectVoters(t, 3)
	c.waitForHost(spare, hostsv1.HostClaimed)

	stopProbes := c.w.expectAllAnswered(t)
	c.must(dead.PowerOn(t.Context()))
	eventually(t, hostTimeout, "the node on the quarantined host is stopped, and keeps its data", func() string {
		const stopped = `test -e /var/lib/slipway/host/done/stop -a -d /var/lib/etcd/member && ! systemctl is-active kubelet containerd slipway-endpoint`
		if output, err := dead.Run(t.Context(), stopped); err != nil {
			return fmt.Sprint(err, output)
		}
		return ""
	})
	c.waitForHost(dead, hostsv1.HostQuarantined)
	c.mustSlipway("host", "release", name)
	c.expectAsBefore(dead)
	stopProbes()
	c.waitForCluster(c.w.key, 3, 2)
}

// testNoSpare replaces the control planes one by one, each on a host that the one before has left.
func (c hostCluster) testNoSpare(t *testing.T) {
	spare, old := c.spare(t), c.w.machineNames(t, true)
	c.mustSlipway("host", "remove", c.object(spare).Name)
	name := c.w.controlPlane(t).Name
	c.mustKubectl("", "patch", "kubeadmcontrolplane", name, "--type=merge",
		"--patch", `{"spec": {"rollout": {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0}}}}}`)
	stopProbes := c.w.expectAllAnswered(t)
	c.mustSlipway("rollout", "restart", "kcp", name)
	c.w.waitForRollout(t, talkTo, func(machines []string) string {
		if slices.ContainsFunc(machines, func(machine string) bool { return slices.Contains(old, machine) }) {
			return fmt.Sprint("the Machines are ", machines)
		}
		return ""
	})
	c.waitForCluster(c.w.key, 3, 2)
	stopProbes()
	c.w.expectVoters(t, 3)
	c.add(nil, spare)
}
