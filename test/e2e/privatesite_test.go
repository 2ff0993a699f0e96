// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/testhosts"
)

// newPrivateSite returns different hosts with firewalls, which only a jump host reaches.
func newPrivateSite(t *testing.T, seed uint64, count int) (p *hostPool, hosts []*testhosts.Host) {
	gate := &testhosts.Host{Name: "gate"}
	for i, system := range testhosts.DrawSystems(seed, count) {
		hosts = append(hosts, &testhosts.Host{Name: fmt.Sprint("server-", i+1), System: system, Jump: gate})
		t.Logf("%s has %s", hosts[i].Name, system)
	}
	p = newHostPool(t, append([]*testhosts.Host{gate}, hosts...)...)
	p.gate, p.proxy = gate, p.serveProxy(p.network.Dial)
	delete(p.hosts, gate.Name)
	p.must(p.network.Hide(t.Context(), gate, hosts...))
	if conn, err := net.DialTimeout("tcp", hosts[0].Address+":22", time.Second); err == nil {
		t.Fatal("this machine reaches a host directly", conn.Close())
	}
	return p, hosts
}

// serveProxy returns a way to the API that does not depend on Slipway, whose management cluster some tests stop.
func (p *hostPool) serveProxy(dial func(context.Context, string, string) (net.Conn, error)) string {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		far, err := dial(r.Context(), "tcp", r.Host)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer far.Close()
		if near, _, err := http.NewResponseController(w).Hijack(); err == nil {
			fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
			go func() {
				_, _ = io.Copy(near, far)
				_ = near.Close()
			}()
			_, _ = io.Copy(far, near)
		}
	}))
	p.test.Cleanup(proxy.Close)
	return proxy.URL
}

// Route adds the proxy, if there is one.
func (m *managementCluster) Route(_ context.Context, _ client.ObjectKey, kubeconfig []byte) []byte {
	if m.proxy == "" {
		return kubeconfig
	}
	return bytes.ReplaceAll(kubeconfig, []byte("    server:"), []byte("    proxy-url: "+m.proxy+"\n    server:"))
}

// openPorts returns the ports of an address that accept a connection from a host.
func (p *hostPool) openPorts(from *testhosts.Host, address, ports string) string {
	return p.on(from, `for p in `+ports+`; do timeout 2 bash -c ": </dev/tcp/`+address+`/$p && echo $p" 2>/dev/null & done | sort -n | xargs`)
}

// expectClosed looks at control planes from a host that is no node.
func (p *hostPool) expectClosed(stranger *testhosts.Host, nodes ...*testhosts.Host) {
	for _, node := range nodes {
		if got := p.openPorts(stranger, node.Address, "22 2379 2380 6443 7947 10250"); got != "22 6443" {
			p.t.Errorf("%s reaches the ports %s of %s", stranger.Name, got, node.Name)
		}
		// One counter comes before all filters, and one after them.
		const chain = "chain %s { type filter hook input priority %d; ip saddr %s udp dport 8483 counter; };"
		p.on(node, fmt.Sprintf("nft 'table ip witness { "+chain+chain+" }'", "a", -500, stranger.Address, "b", 500, stranger.Address))
		p.on(stranger, "echo >/dev/udp/"+node.Address+"/8483")
		if got := p.on(node, "nft list table ip witness | grep -o 'packets [0-9]*' | xargs; nft delete table ip witness"); got != "packets 1 packets 0" {
			p.t.Errorf("before and after the filters, the tunnel's port on %s has seen %s", node.Name, got)
		}
	}
}

// firewallState prints the rules that are saved, and those in effect.
const firewallState = `if systemctl is-active --quiet firewalld; then
  ls -R /etc/firewalld; nft --stateless list table inet firewalld | sort
else
  ufw status verbose; cat /etc/ufw/user*.rules; iptables -S | grep ufw-user
fi; nft list tables | grep slipway || true; ls /etc/systemd/system`

const reloadFirewall = "if systemctl is-active --quiet firewalld; then firewall-cmd --reload; else ufw reload; fi"

// testClosedPorts switches the setting on in a running cluster, and loses its rules once.
func (c hostCluster) testClosedPorts(t *testing.T) {
	stranger := &testhosts.Host{Name: "stranger"}
	c.must(c.network.Start(t.Context(), stranger))
	await := func(want string) {
		for _, host := range c.hosts {
			eventually(t, reportTimeout, "a stranger reaches "+want, func() string { return unless(c.openPorts(stranger, host.Address, "22 10250"), want) })
		}
	}
	await("22 10250")
	c.mustKubectl(`{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: closed},
  spec: {clusterSelector: {}, network: {closeInternalPorts: true}}}`, "apply", "-f", "-")
	await("22")
	c.on(c.hosts["first"], "nft delete table inet slipway-ports")
	await("22")
}
