// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"testing"

	"github.com/slipway-project/slipway/test/testhosts"
)

// changingBootstrap replaces a file of the host, counts its runs in it, and adds an account.
const changingBootstrap = `
files:
- {path: /etc/motd, permissions: "0600", content: "replaced\n"}
- {path: /srv/new/file, content: "new\n"}
users:
- {name: guest, sudo: "ALL=(ALL) NOPASSWD: /usr/bin/true"}
preKubeadmCommands:
- echo run >>/etc/motd
`

// TestHosts turns two empty hosts into a cluster and back. One has no tools, and is reached through the other.
func TestHosts(t *testing.T) {
	t.Parallel()
	first := &testhosts.Host{Name: "first"}
	second := &testhosts.Host{Name: "second", Bare: true, Jump: first}
	p := newHostPool(t, first, second)
	p.add(nil, first)
	p.add([]string{"--jump", first.Login()}, second)
	p.applyCluster("demo", 1, changingBootstrap)

	eventually(t, creationTimeout, "the first upload has begun", func() string {
		if _, err := first.Run(t.Context(), "cd /var/lib/slipway/host && find incoming done -type f | grep ."); err != nil {
			return err.Error()
		}
		return ""
	})
	p.kill()
	p.startForeground()
	p.waitUntilReady()

	w := p.waitForCluster(keyOf("demo"), 1, 1)
	for _, host := range p.hosts {
		if got, want := p.on(host, "cat /etc/motd /srv/new/file; id --name --user guest"), "replaced\nrun\nnew\nguest"; got != want {
			t.Errorf("the bootstrap of %s has left %q; want %q", host.Name, got, want)
		}
	}
	w.mustKubectl(t, "", "taint", "node", w.nodes(t)[0].Name, "node-role.kubernetes.io/control-plane-")
	p.stage("maintenance", func(t *testing.T) { hostCluster{p, w}.maintain(t, p.hosts[w.nodes(t)[1].Name], func() {}) })
	p.stage("closed ports", hostCluster{p, w}.testClosedPorts)
	p.step("tunnel", func(t *testing.T) {
		expectParts(t, p.mustSlipway("tunnel", "demo", "--", "sh", "-c", "grep -o proxy-url $KUBECONFIG; "+binariesDir+"/kubectl get nodes"), "proxy-url", "second")
	})
	p.step("pods", func(t *testing.T) { w.testPods(t, 2) })
	p.step("check", func(t *testing.T) {
		p.mustSlipway("addons", "enable", "demo", "--load-balancer-addresses", p.network.SecondVirtualIP())
		w.testCheck(t)
	})
	p.step("runtime", func(t *testing.T) { w.testBareHost(t, second.Name) })
	p.step("safe defaults", w.testSafeDefaultsOnHosts)
	p.step("logs", w.testLogs)
	p.step("etcd tools", w.testEtcdTools)
	p.step("volumes", w.testVolumes)
	p.deleteAndCompare("demo")
}
