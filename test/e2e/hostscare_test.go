// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

const rebootPolicy = `apiVersion: maintenance.slipway.dev/v1alpha1
kind: MaintenancePolicy
metadata: {name: reboots}
spec:
  clusterSelector: {matchLabels: {reboots: allowed}}
  reboots: {}`

// TestHostsCare repairs, patches and reboots three control planes and a worker, and replaces none.
func TestHostsCare(t *testing.T) {
	long.Case(t)
	hosts := []*testhosts.Host{{Name: "a"}, {Name: "b", Bare: true}, {Name: "c"}, {Name: "d", Bare: true}}
	c := hostCluster{hostPool: newHostPool(t, hosts...)}
	c.add(nil, hosts...)
	c.mustSlipway(append([]string{"create", "cluster", "demo", "--kubernetes-version", version, "--addons=none", "--wait=9m"}, c.clusterFlags(3, 1)...)...)
	c.w = c.waitForCluster(keyOf("demo"), 3, 1)
	expectSame, worker := c.w.markMachines(t), c.hosts[c.w.nodes(t)[3].Name]

	c.step("repair by a restart", func(t *testing.T) {
		c.expectReboots(t, func() { c.repairKubelet(t, worker, repair.RestartingServices) })
	})
	c.step("policy", func(t *testing.T) { c.expectReboots(t, func() { c.askForReboot(t, worker) }, worker) })
	stopProbes := c.w.expectAllAnswered(t)
	c.step("maintenance", c.testMaintenanceOfHolder)
	c.step("reboots", c.testReboots)
	stopProbes()
	c.step("repair by a reboot", func(t *testing.T) {
		c.expectReboots(t, func() { c.repairKubelet(t, worker, repair.Rebooting) }, worker)
	})
	c.waitForCluster(c.w.key, 3, 1)
	c.w.expectVoters(t, 3)
	expectSame(t)
	c.deleteAndCompare("demo")
}

// expectReboots expects that exactly these hosts lose their files in /run during some work.
func (c hostCluster) expectReboots(t *testing.T, work func(), want ...*testhosts.Host) {
	t.Helper()
	for _, host := range c.hosts {
		c.on(host, "touch /run/same-boot")
	}
	work()
	for _, host := range c.hosts {
		if rebooted := c.on(host, "rm -fv /run/same-boot") == ""; rebooted != slices.Contains(want, host) {
			t.Errorf("%s has rebooted: %t", host.Name, rebooted)
		}
	}
}

func (c hostCluster) machineOn(host *testhosts.Host) *clusterv1.Machine {
	machine := &clusterv1.Machine{}
	c.must(c.api.Get(c.t.Context(), keyOf(c.object(host).Spec.Claim.Machine), machine))
	return machine
}

func (c hostCluster) awaitAnnotation(t *testing.T, host *testhosts.Host, key, part string) {
	t.Helper()
	eventually(t, 5*time.Minute, fmt.Sprintf("the Machine on %s has %s with %s", host.Name, key, part), func() string {
		if annotations := c.machineOn(host).Annotations; !strings.Contains(annotations[key], part) {
			return fmt.Sprint(annotations)
		}
		return ""
	})
}

func (c hostCluster) repairKubelet(t *testing.T, worker *testhosts.Host, by repair.Step) {
	c.replaceSilentWorkersAfter(1)
	c.on(worker, "systemctl stop kubelet")
	// Kubernetes would report this only after 50 seconds.
	c.w.mustKubectl(t, "", "patch", "node", worker.Name, "--subresource=status",
		"--patch", `{"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}`)
	c.awaitAnnotation(t, worker, repair.AttemptAnnotation, string(by))
	if by == repair.Rebooting { // a restart is over too soon
		if got := c.slipway("why", "cluster/demo"); !strings.Contains(got.stdout, "is a reboot of its host") {
			t.Errorf("the explanation lacks the repair: %s", got)
		}
	}
	c.mustKubectl("", "wait", "machine/"+c.machineOn(worker).Name, "--for=condition=HealthCheckSucceeded", "--timeout=3m")
}

func (c hostCluster) askForReboot(t *testing.T, host *testhosts.Host) {
	c.mustKubectl(rebootPolicy, "apply", "-f", "-")
	c.mustKubectl("", "label", "cluster", "demo", "reboots=allowed")
	c.on(host, "touch /run/reboot-required")
	c.slipway("host", "check", c.object(host).Name) // the next inspection may be a minute away
	c.awaitAnnotation(t, host, hostcare.RebootedAnnotation, "run")
	c.expectCordons(t)
}

func (c hostCluster) expectCordons(t *testing.T, want ...*testhosts.Host) {
	t.Helper()
	for _, node := range c.w.nodes(t) {
		if node.Spec.Unschedulable != slices.Contains(want, c.hosts[node.Name]) {
			t.Errorf("Node %s is cordoned: %t", node.Name, node.Spec.Unschedulable)
		}
	}
}

func (c hostCluster) maintain(t *testing.T, host *testhosts.Host, work func()) {
	name := c.object(host).Name
	expectParts(t, c.slipway("host", "maintain", name, "--timeout=4m").String(), "exit code 0", "Draining Machine "+c.machineOn(host).Name)
	c.expectCordons(t, host)
	work()
	c.mustSlipway("host", "maintain", name, "--done", "--timeout=4m")
	c.expectCordons(t)
}

func (c hostCluster) testMaintenanceOfHolder(t *testing.T) {
	host := c.holder(t, nil)
	c.maintain(t, host, func() {
		c.holder(t, host)
		c.reboot(host)
		c.on(host, "! systemctl is-active slipway-endpoint")
	})
	c.on(host, "systemctl is-active slipway-endpoint")
}

// testReboots begins with a host that stays away.
func (c hostCluster) testReboots(t *testing.T) {
	c.waitForCluster(c.w.key, 3, 1)
	all := slices.SortedFunc(maps.Values(c.hosts), func(a, b *testhosts.Host) int { return hostcare.Compare(c.machineOn(a), c.machineOn(b)) })
	for _, host := range all { // one that counts as unreachable would lose its turn
		c.mustSlipway("host", "check", c.object(host).Name)
	}
	c.expectReboots(t, func() {
		powerOn, err := all[0].StayOff(t.Context())
		c.must(err)
		got := c.slipway("rollout", "reboot", "demo", "--patch-command", "echo once >>/root/patched", "--boot-timeout=20s", "--wait=4m")
		if got.exitCode == 0 || !containsAll(got.stderr, []string{"drain, patch, hand over, reboot", "Host " + c.object(all[0]).Name + " has not re", "--retry"}) {
			t.Fatalf("want a stop at %s, got %s", all[0].Name, got)
		}
		c.must(powerOn())
		c.expectCordons(t, all[0])
	}, all[0])
	c.expectReboots(t, func() {
		c.mustSlipway("rollout", "reboot", "demo", "--retry", "--boot-timeout=4m", "--wait=10m")
	}, all[1:]...)
	c.expectCordons(t)
	for _, host := range all {
		if got := c.on(host, "cat /root/patched; rm /root/patched"); got != "once" {
			t.Errorf("the patch command has left %q on %s", got, host.Name)
		}
	}
}
