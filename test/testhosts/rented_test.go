// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await repeats a script until it succeeds.
func await(t *testing.T, h *Host, script string) {
	t.Helper()
	h.MustRun(t, `until `+script+`; do [ $SECONDS -lt 30 ] || { ip address; ip route; systemctl --failed; exit 1; } >&2; sleep 0.2; done`)
}

func expectRented(t *testing.T, h *Host, mtu int, peer *Host) {
	t.Helper()
	await(t, h, `timeout 1 bash -c ': </dev/tcp/`+peer.Address+`/22' && wg show slipway-wg`)
	got := h.MustRun(t, `echo $(ip -o -4 address show eth0 | awk '{ print $4 }') $(cat /sys/class/net/eth0/mtu) $(ip -4 route | grep -c '^[0-9.]*/' || true)`)
	if want := fmt.Sprintf("%s/32 %d 0\n", h.Address, mtu); got != want {
		t.Errorf("%s has the addresses, the MTU and the number of routes to subnets %q; want %q", h.Name, got, want)
	}
}

func TestRentedHosts(t *testing.T) {
	a, b := &Host{Name: "a", Rented: true}, &Host{Name: "b", Rented: true, MTU: 1400}
	n := StartForTest(t, "../..", a, b)
	expectRented(t, a, 1500, b)
	expectRented(t, b, 1400, a)

	t.Run("router", func(t *testing.T) {
		capture, err := n.Capture(t.Context(), "from-a-host", "from-this-machine", "from-a-foreign-address", "from-nobody")
		must(t, err)
		foreign := a.subnet.address(virtualIPByte)
		b.MustRun(t, `nft 'table ip witness { chain a { type filter hook prerouting priority -500; udp dport 9 counter; }; }'`)
		a.MustRun(t, fmt.Sprintf(`echo from-a-host >/dev/udp/%[1]s/9
ip address add %[2]s/32 dev eth0; ip route add %[1]s via %[3]s dev eth0 onlink src %[2]s; echo from-a-foreign-address >/dev/udp/%[1]s/9
ip route delete %[1]s; ip address delete %[2]s/32 dev eth0`, b.Address, foreign, a.subnet.address(gatewayByte)))
		conn, err := net.Dial("udp", b.Address+":9")
		must(t, err)
		_, err = conn.Write([]byte("from-this-machine"))
		must(t, errors.Join(err, conn.Close()))
		seen, err := capture.Take(t.Context())
		must(t, errors.Join(err, capture.Stop(t.Context())))
		if len(seen) != 3 || !strings.Contains(seen["from-a-foreign-address"].First, foreign) {
			t.Errorf("the router has seen %+v", seen)
		}
		if got := b.MustRun(t, "nft list table ip witness; nft delete table ip witness"); !strings.Contains(got, "packets 2 ") {
			t.Errorf("want all packets but that of the foreign address: %s", got)
		}
		if routes, err := docker(t.Context(), nil, "exec", n.router(), "ip", "route", "show", "default"); routes != "" || err != nil {
			t.Errorf("the router has a way out: %s %v", routes, err)
		}
	})
	before, err := a.State(t.Context())
	must(t, err)
	t.Run("MTU", func(t *testing.T) {
		await(t, a, fmt.Sprintf("head -c 1450 /dev/zero >/dev/udp/%[1]s/9; ip route get %[1]s | grep 'mtu 1400'", b.Address))
	})
	t.Run("silence", func(t *testing.T) {
		must(t, b.Silence(t.Context()))
		_, err := net.DialTimeout("tcp", b.Address+":1", time.Second)
		if problem, ok := errors.AsType[net.Error](err); !ok || !problem.Timeout() {
			t.Errorf("want a timeout, got %v", err)
		}
		b.MustRun(t, `timeout 1 bash -c ': </dev/tcp/`+a.Address+`/22' || code=$?; [ "$code" = 124 ]`)
		must(t, b.EndSilence(t.Context()))
		expectRented(t, b, 1400, a)
	})
	t.Run("state", func(t *testing.T) { testState(t, a, before) })
	t.Run("reboot and installation", func(t *testing.T) {
		must(t, errors.Join(b.PowerOff(t.Context()), b.PowerOn(t.Context())))
		expectRented(t, b, 1400, a)
		must(t, b.Reinstall(t.Context()))
		expectRented(t, b, 1400, a)
	})
}

// testState expects that the state shows a key, and that both ways to end wireguard-go bring back an empty device.
func testState(t *testing.T, h *Host, before State) {
	changes := func() string {
		after, err := h.State(t.Context())
		must(t, err)
		return strings.Join(before.Changes(after), "\n")
	}
	for _, fault := range []string{"systemctl kill --signal=KILL wireguard-go", "ip link delete slipway-wg"} {
		h.MustRun(t, "wg set slipway-wg private-key <(wg genkey); ip link set slipway-wg mtu 1300 up")
		if got := changes(); !strings.Contains(got, "+ wireguard public-key") {
			t.Errorf("a key has changed only: %s", got)
		}
		h.MustRun(t, fault)
		await(t, h, "systemctl is-active wireguard-go && wg show slipway-wg public-key | grep none")
		if got := changes(); got != "" {
			t.Errorf("after %s:\n%s", fault, got)
		}
	}
}

func TestRentedSystems(t *testing.T) {
	var hosts []*Host
	systems := []string{"debian-12 ufw networkd", "debian-12 firewalld NetworkManager", "debian-13 firewalld networkd", "debian-13 ufw NetworkManager"}
	for _, system := range systems {
		hosts = append(hosts, &Host{Name: fmt.Sprint("h", len(hosts)), System: strings.Fields(system), Rented: true, MTU: 1400})
	}
	StartForTest(t, "../..", hosts...)
	for i, h := range hosts {
		t.Run(strings.Join(h.System, " "), func(t *testing.T) {
			peer := hosts[(i+1)%len(hosts)]
			expectRented(t, h, 1400, peer)
			must(t, h.MoveTo(t.Context(), h.FreshAddress()))
			expectRented(t, h, 1400, peer)
			h.MustRun(t, "ip link set eth0 down; sleep 1; ip link set eth0 up")
			expectRented(t, h, 1400, peer)
			h.MustRun(t, "systemctl try-restart NetworkManager systemd-networkd")
			expectRented(t, h, 1400, peer)
			must(t, errors.Join(h.PowerOff(t.Context()), h.PowerOn(t.Context())))
			expectRented(t, h, 1400, peer)
		})
	}
}
