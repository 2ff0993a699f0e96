// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// serversAt starts servers with one port at 127.0.0.1, 127.0.0.2 and so on. Only the first has a certificate for its address.
func serversAt(t *testing.T, c *controlPlane, count int) (given protocol.APIServers, servers []*server) {
	first := netip.MustParseAddrPort(c.local.Listener.Addr().String())
	given = protocol.APIServers{Name: "api.prod.internal", Port: first.Port(), Node: netip.MustParseAddr("127.0.0.9"), Servers: []netip.Addr{first.Addr()}}
	servers = []*server{c.local}
	for address := first.Addr().Next(); len(servers) < count; address = address.Next() {
		listener, err := net.Listen("tcp", netip.AddrPortFrom(address, given.Port).String())
		if err != nil {
			t.Skip("this system has only one address on loopback: ", err)
		}
		s := newServer(t)
		quiet := &http.Server{Handler: s.Config.Handler, TLSConfig: s.TLS, ErrorLog: log.New(io.Discard, "", 0)}
		go func() { _ = quiet.ServeTLS(listener, "", "") }()
		t.Cleanup(func() { _ = quiet.Close() })
		given.Servers, servers = append(given.Servers, address), append(servers, s)
	}
	return given, servers
}

func TestTheNameLeadsToTheBestServer(t *testing.T) {
	const endpoints = "/api/v1/namespaces/default/endpoints/kubernetes"
	c := newControlPlane(t)
	given, servers := serversAt(t, c, 3)
	give := func(addresses ...netip.Addr) {
		list := given
		list.Servers = addresses
		text, _ := json.Marshal(list)
		c.write(givenFile, string(text))
	}
	choice := &chooser{anonymous: kubeapi.Anonymous(), lead: func(*node.Node) error { return nil }}
	expect := func(when string, want netip.Addr) {
		t.Helper()
		c.run(choice.step, learnInterval+interval)
		if got := strings.TrimSpace(c.tree.Text(chosenFile)); got != want.String() {
			t.Fatalf("%s: the name leads to %s, want %s", when, got, want)
		}
	}
	own, second, third, dead := given.Servers[0], given.Servers[1], given.Servers[2], netip.MustParseAddr("127.0.0.8")
	kubeconfig := c.tree.Text(kubeapi.KubeletConfig)
	c.write(kubeapi.KubeletConfig, "")
	c.write(chosenFile, dead.String())
	give(dead, second)
	expect("before the join", second)
	give(own, second)
	expect("with an equal server", second)

	c.write(kubeapi.KubeletConfig, kubeconfig)
	servers[0].Store(endpoints, `{"subsets":[{"addresses":[{"ip":"127.0.0.1"},{"ip":"127.0.0.3"}]}]}`)
	expect("with a server that proves itself", own)
	give(dead)
	expect("with the list of an old backup", own)

	servers[0].Delete("/readyz")
	expect("with a server that only the cluster has named", third)
	servers[2].Delete("/readyz")
	expect("while no server is ready", third)
	servers[0].Store("/readyz", "ok")
	expect("after one is ready again", own)
}

// The endpoint is silent here, as it is while the rules lead it to an address that the control plane has left.
func TestTheEndpointReturnsToItsOwnAddress(t *testing.T) {
	c := newControlPlane(t)
	given, servers := serversAt(t, c, 1)
	moved, endpoint := given.Servers[0], netip.MustParseAddr("127.0.0.8")
	given.Name, given.Servers = endpoint.String(), []netip.Addr{endpoint}
	text, _ := json.Marshal(given)
	c.write(givenFile, string(text))
	c.write(chosenFile, moved.String())
	servers[0].Store("/api/v1/namespaces/default/endpoints/kubernetes", `{"subsets":[{"addresses":[{"ip":"127.0.0.1"}]}]}`)
	choice := &chooser{anonymous: kubeapi.Anonymous(), lead: func(*node.Node) error { return nil }}
	for _, want := range []netip.Addr{moved, endpoint} { // a server that works stays, because the list may be that of an old backup
		c.run(choice.step, learnInterval+interval)
		if got := strings.TrimSpace(c.tree.Text(chosenFile)); got != want.String() {
			t.Fatalf("the endpoint leads to %s, want %s", got, want)
		}
		servers[0].Delete("/readyz")
	}
}

func TestTheNameReturnsToTheHostsFile(t *testing.T) {
	for _, before := range []string{"127.0.0.1 localhost\n", "127.0.0.1 localhost", "127.0.0.1 localhost\r\n# 169.254.64.43 api.prod.internal\r\n", ""} {
		c := newControlPlane(t)
		c.write(hostsFile, before)
		if err := errors.Join(addName(c.tree, "api.prod.internal"), addName(c.tree, "api.prod.internal")); err != nil {
			t.Fatal(err)
		}
		text := c.tree.Text(hostsFile)
		if strings.Count("\n"+text, "\n169.254.64.43 api.prod.internal #") != 1 {
			t.Errorf("%q became %q", before, text)
		}
		c.write(hostsFile, text+"10.0.0.1 later\n")
		want := strings.TrimPrefix(strings.TrimSuffix(before, "\n")+"\n10.0.0.1 later\n", "\n")
		if err := removeName(c.tree); err != nil || c.tree.Text(hostsFile) != want {
			t.Errorf("got %q, %v; want %q", c.tree.Text(hostsFile), err, want)
		}
	}
}
