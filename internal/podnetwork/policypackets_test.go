// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// rawHost is a network namespace that sends single packets. Raw sockets can send SCTP on a kernel without that protocol.
type rawHost struct {
	namespace, link string
	addresses       []netip.Prefix // IPv4, IPv6
	sockets         map[[2]int]int // by index of the address and protocol
	sent            uint16
}

func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// inNamespace runs f in a network namespace, to which its sockets belong afterwards.
func inNamespace(name string, f func()) {
	runtime.LockOSThread()
	home, target := orPanic(netns.Get()), orPanic(netns.GetFromName(name))
	defer home.Close()
	defer target.Close()
	orPanic(0, netns.Set(target))
	f()
	orPanic(0, netns.Set(home))
	runtime.UnlockOSThread()
}

// newRouter returns a network with only the forwarding namespace name.
func newRouter(t *testing.T, name string) *testNetwork {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates network namespaces and needs root")
	}
	tn := &testNetwork{t: t, dir: t.TempDir()}
	tn.namespace(name)
	inNamespace(name, func() {
		orPanic(ensureForwarding(forwardingPath(false)))
		orPanic(ensureForwarding(forwardingPath(true)))
		orPanic(0, os.WriteFile("/proc/sys/net/ipv6/conf/default/accept_dad", []byte("0"), 0))
	})
	return tn
}

// attach connects a new namespace to a node like the ptp plugin.
func (tn *testNetwork) attach(node, link, ip, ip6 string) *rawHost {
	h := &rawHost{namespace: "slw-" + link, link: link, addresses: prefixes(ip+"/32", ip6+"/128"), sockets: map[[2]int]int{}}
	tn.namespace(h.namespace)
	batch := func(namespace, commands string) {
		commands = strings.NewReplacer("LINK", link, "NODE", node, "IP4", ip, "IP6", ip6, "; ", "\n").Replace(commands)
		tn.must("ip", "-n", namespace, "-batch", tn.write("batch", commands))
	}
	batch(h.namespace, "link add eth0 type veth peer name LINK netns NODE; addr add IP4 dev eth0; addr add IP6 dev eth0 nodad; link set eth0 up; "+
		"route add 10.244.1.1 dev eth0; route add default via 10.244.1.1; route add fd10:1::1 dev eth0; route add default via fd10:1::1")
	batch(node, "link set LINK up; addr add 10.244.1.1 dev LINK; addr add fd10:1::1 dev LINK nodad; route add IP4 dev LINK; route add IP6 dev LINK")
	return h
}

func (h *rawHost) socket(t *testing.T, family, protocol int) int {
	key := [2]int{family, protocol}
	if h.sockets[key] == 0 {
		inNamespace(h.namespace, func() {
			h.sockets[key] = orPanic(unix.Socket([]int{unix.AF_INET, unix.AF_INET6}[family], unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, protocol))
		})
		t.Cleanup(func() { unix.Close(h.sockets[key]) })
	}
	return h.sockets[key]
}

// delivers reports whether the first packet of a connection arrives. It waits only for an expected packet: veth pairs deliver during
// the send call, and a late packet is noticed by the next call.
func (h *rawHost) delivers(t *testing.T, to *rawHost, family, protocol int, port int32, expected bool) bool {
	h.sent++
	packet := binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(nil, 1024+h.sent%60000), uint16(port))
	packet = fmt.Appendf(packet, "%36s", "probe")
	var address unix.Sockaddr = &unix.SockaddrInet6{Addr: to.addresses[1].Addr().As16()}
	if family == 0 {
		address = &unix.SockaddrInet4{Addr: to.addresses[0].Addr().As4()}
	}
	receiver, buffer := to.socket(t, family, protocol), make([]byte, 200)
	orPanic(0, unix.Sendto(h.socket(t, family, protocol), packet, 0, address))
	for range 200 {
		switch n, err := unix.Read(receiver, buffer); {
		case err == nil && bytes.HasSuffix(buffer[:n], packet):
			return true
		case err == nil && bytes.HasSuffix(buffer[:n], []byte("probe")):
			t.Errorf("%s received an earlier packet that had to be dropped", to.namespace)
		case err != nil && !expected:
			return false
		}
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(receiver), Events: unix.POLLIN}}, 50)
	}
	return false
}
