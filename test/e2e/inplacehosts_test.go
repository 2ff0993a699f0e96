// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// newFullPool creates the cluster "home" with three control planes and two workers on five hosts.
func newFullPool(t *testing.T) (*hostPool, *workloadCluster) {
	hosts := []*testhosts.Host{{Name: "a"}, {Name: "b", Bare: true}, {Name: "c", Bare: true}, {Name: "d", Bare: true}, {Name: "e"}}
	pool := newHostPool(t, hosts...)
	pool.add(nil, hosts...)
	for _, each := range []string{talkFrom, talkTo} {
		pool.mustSlipway("image", "build", "--hosts", "--kubernetes-version", each)
	}
	pool.mustSlipway(append([]string{"create", "cluster", "home", "--kubernetes-version", talkFrom, "--wait=9m"}, pool.clusterFlags(3, 2)...)...)
	return pool, pool.waitForCluster(keyOf("home"), 3, 2)
}

// expectUpgradeInPlace needs three control planes on hosts, and a command that upgrades them and their workers to talkTo.
func (w *workloadCluster) expectUpgradeInPlace(t *testing.T, upgrade func()) {
	expectSame, workers := w.markMachines(t), w.workers(t)
	stopProbes := w.expectAllAnswered(t)
	upgrade()
	w.expectAddonsRunNow(t, talkTo)
	w.expectNoAddonPulls(t)
	w.awaitUpdated(t, hasKubelet(talkTo))
	w.expectAddons(t, talkTo)
	stopProbes()
	w.management.waitForCluster(w.key, 3, workers)
	w.expectVersions(t, true, talkTo, talkTo, talkTo)
	w.expectVersions(t, false, slices.Repeat([]string{talkTo}, workers)...)
	w.expectVoters(t, 3)
	expectSame(t)
	for _, node := range w.nodes(t)[:3] {
		w.mustExec(t, node.Name, "systemctl is-active slipway-endpoint && test -s "+etcdCopy)
	}
}

// TestHostsInPlace upgrades a cluster without a spare host, changes its files, and returns the hosts as they were.
func TestHostsInPlace(t *testing.T) {
	long.Case(t)
	pool, w := newFullPool(t)
	pool.step("upgrade", func(t *testing.T) {
		w.expectUpgradeInPlace(t, func() { pool.mustSlipway("upgrade", "cluster", "home", "--to", talkTo, "--in-place", "--wait=15m") })
	})
	pool.step("pods", func(t *testing.T) { w.testPods(t, 2) })
	pool.step("files", func(t *testing.T) {
		w.chooseInPlace()
		const socket = "nodeRegistration: {criSocket: unix:///var/run/containerd/containerd.sock, " // as in the first template
		// The hosts may set a threshold of their own, and an update refuses a value that would have no effect.
		w.configureWorkers(t, "added", strings.NewReplacer("nodeRegistration: {", socket, "<0%", "<1Gi").Replace(nodeSettings))
		w.awaitUpdated(t, onlyWorkers+hasNodeSettings)
		w.configureWorkers(t, "removed", "files: [{path: /etc/motd, content: other}]\njoinConfiguration: {"+socket+"}}")
		w.awaitUpdated(t, onlyWorkers+"test ! -e /etc/demo/name; grep Debian /etc/issue; grep -x other /etc/motd")
	})
	pool.step("host name", func(t *testing.T) { pool.expectNameKept(t, w) })
	pool.deleteAndCompare("home")
}
