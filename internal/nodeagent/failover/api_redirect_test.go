// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// enterNamespace gives the test's thread a new network. The thread ends with the test.
func enterNamespace(t *testing.T) (handle int) {
	runtime.LockOSThread()
	must(t, unix.Unshare(unix.CLONE_NEWNET))
	must(t, netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1}}))
	handle, err := unix.Open("/proc/thread-self/ns/net", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	must(t, err)
	t.Cleanup(func() { _ = unix.Close(handle) })
	return handle
}

func raise(t *testing.T, name string, addresses ...string) {
	link, err := netlink.LinkByName(name)
	must(t, err)
	for _, text := range addresses {
		address, _ := netlink.ParseAddr(text)
		must(t, netlink.AddrAdd(link, address))
	}
	must(t, netlink.LinkSetUp(link))
}

// greet answers each byte with the two ends of the connection.
func greet(t *testing.T) {
	listener, err := net.Listen("tcp4", ":6443")
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer conn.Close()
				for _, err := conn.Read(make([]byte, 1)); err == nil; _, err = conn.Read(make([]byte, 1)) {
					fmt.Fprintln(conn, conn.RemoteAddr().(*net.TCPAddr).IP, conn.LocalAddr().(*net.TCPAddr).IP)
				}
			}()
		}
	}()
}

func ask(conn net.Conn) string {
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
	_, _ = conn.Write([]byte{0})
	answer, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(answer)
}

// The node has no default route, and its first address is not that of the node.
func TestRedirectInTheKernel(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates namespaces and needs root")
	}
	servers := enterNamespace(t)
	greet(t)
	own := enterNamespace(t)
	must(t, netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "near"}, PeerName: "far", PeerNamespace: netlink.NsFd(servers)}))
	must(t, unix.Setns(servers, unix.CLONE_NEWNET))
	raise(t, "far", "192.0.2.1/24", "192.0.2.2/24")
	must(t, unix.Setns(own, unix.CLONE_NEWNET))
	raise(t, "near", "192.0.2.8/24", "192.0.2.9/24")

	given := protocol.APIServers{Port: 6443, Node: netip.MustParseAddr("192.0.2.9")}
	connect := func(server string) net.Conn {
		t.Helper()
		must(t, redirect(given, netip.MustParseAddr(server)))
		conn, err := net.DialTimeout("tcp", nameAddress.String()+":6443", 5*time.Second)
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		if got := ask(conn); got != "192.0.2.9 "+server {
			t.Fatalf("a connection for %s got %q", server, got)
		}
		return conn
	}
	first := connect("192.0.2.1")
	raw, _ := first.(*net.TCPConn).SyscallConn()
	must(t, raw.Control(func(fd uintptr) {
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err != nil || max(info.Snd_mss, info.Advmss) > redirectMTU-40 {
			t.Errorf("the segments do not fit a small link: %+v, %v", info, err)
		}
	}))
	connect("192.0.2.1")
	if got := ask(first); got != "192.0.2.9 192.0.2.1" {
		t.Errorf("without a change, the first connection got %q", got)
	}
	connect("192.0.2.2")
	if got := ask(first); !strings.Contains(got, "reset") {
		t.Errorf("the connection to the earlier server got %q", got)
	}

	flush := &nftables.Conn{}
	flush.FlushRuleset()
	must(t, errors.Join(flush.Flush(), netlink.RouteDel(localRoute())))
	connect("192.0.2.1")
	greet(t)
	ofItself := connect("192.0.2.9")
	connect("192.0.2.2")
	if got := ask(ofItself); !strings.Contains(got, "reset") {
		t.Errorf("the connection to the node's own server got %q", got)
	}

	// The endpoint is a former address of its control plane, which now belongs to another machine.
	must(t, writeRules(netip.MustParseAddr("192.0.2.1"), netip.MustParseAddrPort("192.0.2.2:6443")))
	moved, err := net.DialTimeout("tcp", "192.0.2.1:6443", 5*time.Second)
	must(t, err)
	defer moved.Close()
	if got := ask(moved); !strings.HasSuffix(got, " 192.0.2.2") {
		t.Errorf("a connection to the former address got %q", got)
	}
	must(t, writeRules(netip.MustParseAddr("192.0.2.2"), netip.MustParseAddrPort("192.0.2.9:7443")))
	other, err := net.DialTimeout("tcp", "192.0.2.2:6443", 5*time.Second)
	must(t, err) // other ports of that machine are not affected
	must(t, other.Close())

	must(t, errors.Join(removeRedirect(), removeRedirect()))
	tables, _ := flush.ListTables()
	if routes, _ := netlink.RouteGet(nameAddress.AsSlice()); len(tables)+len(routes) > 0 {
		t.Errorf("%v and %v remain", tables, routes)
	}
}
