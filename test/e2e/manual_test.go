// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/manual"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/testhosts"
)

// follow runs the commands of a page in a folder. replace has pairs of a text in the page and its value in the test.
func (m *managementCluster) follow(page, folder string, replace ...string) {
	m.t.Helper()
	text, err := os.ReadFile(filepath.Join(repoRoot, page))
	m.must(err)
	m.followText(string(text), folder, replace...)
}

func (m *managementCluster) followText(text, folder string, replace ...string) {
	m.t.Helper()
	manual.Reader{
		Folder:  folder,
		Env:     append(commandEnv(m.home), "PATH="+filepath.Dir(slipwayPath)+":"+binariesDir+":"+os.Getenv("PATH")),
		Replace: append(replace, "/home/you/.slipway", m.home, "/home/you", folder),
	}.Follow(m.t, text)
}

func TestTutorial(t *testing.T) {
	long.Case(t)
	newManagementCluster(t).follow("docs/start/tutorial.md", t.TempDir())
}

// TestProductionPath follows the page in a private network. TestSoak tests its promise that the cluster outlasts a server.
func TestProductionPath(t *testing.T) {
	long.Case(t)
	folder, storage := t.TempDir(), t.TempDir()
	pool, hosts := newPrivateSite(t, 1, 3)
	rules := map[string]string{}
	for _, host := range hosts {
		rules[host.Name] = pool.on(host, firewallState)
	}
	pool.on(hosts[0], "echo AllowTcpForwarding no >/etc/ssh/sshd_config.d/hardened.conf; systemctl reload ssh")
	pool.mustSlipway("down") // the page starts it with its own flags
	pool.must(os.Symlink(filepath.Join(repoRoot, "deploy/monitoring/alerts.yaml"), filepath.Join(folder, "alerts.yaml")))
	replace := []string{
		"--key ~/.ssh/fleet", "--jump=" + pool.gate.Login() + " " + strings.Join(pool.network.AddFlags(), " "),
		"admin@", testhosts.User + "@",
		"10.0.0.100", pool.network.VirtualIP(),
		"10.0.0.200-10.0.0.220", pool.network.SecondVirtualIP(),
		"/mnt/safe", storage,
		"kubectl --kubeconfig prod.kubeconfig", "slipway tunnel prod -- kubectl",
		"127.0.0.1:8080", fmt.Sprint("127.0.0.1:", ports.Free(t)),
		"127.0.0.1:9090", fmt.Sprint("127.0.0.1:", ports.Free(t)),
	}
	for i, host := range hosts {
		replace = append(replace, fmt.Sprint("10.0.0.1", i+1), host.Address)
	}
	pool.follow("docs/start/production.md", folder, replace...)

	w := pool.waitForCluster(keyOf("prod"), 3, 0)
	w.expectVersions(t, true, talkTo, talkTo, talkTo)
	w.expectVoters(t, 3)
	pool.step("stranger", func(t *testing.T) {
		w.mustKubectl(t, "", "run", "shop", "--image=slipway.dev/busybox:v1", "--command", "--", "busybox", "httpd", "-f")
		w.mustKubectl(t, "", "expose", "pod/shop", "--port=80", "--type=LoadBalancer")
		for _, host := range hosts {
			pool.on(host, reloadFirewall)
		}
		for address, port := range map[string]string{pool.network.VirtualIP(): "6443", pool.network.SecondVirtualIP(): "80"} {
			eventually(t, reportTimeout, address+" answers", func() string { return unless(pool.openPorts(pool.gate, address, port), port) })
		}
		pool.expectClosed(pool.gate, hosts...)
		pool.mustSlipway("get", "kubeconfig", "prod", "--personal") // the signer tries its certificate
	})
	pool.stage("move and release", func(t *testing.T) {
		target := startManagementCluster(t)
		pool.mustSlipway("move", "prod", "--to", filepath.Join(target.home, "kubeconfig"))
		target.mustKubectl("", "wait", "clustersettings/prod", "--for=condition=SettingsApplied", "--timeout=3m")
		target.mustSlipway("snapshot", "create", "prod")
		w.mustKubectl(t, "", "delete", "statefulsets,pvc", "--all")
		target.liftProtection("prod")
		target.mustKubectl("", "delete", "cluster", "prod", "--timeout=6m")
		for _, host := range hosts {
			if got := pool.on(host, firewallState); got != rules[host.Name] {
				t.Errorf("the firewall of %s has\n%s\nand had\n%s", host.Name, got, rules[host.Name])
			}
		}
	})
}
