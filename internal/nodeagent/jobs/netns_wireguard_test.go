// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"io"
	"net"
	"os/exec"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/netstate"
)

func TestNetnsCleanEmptiesTheHostsWireGuard(t *testing.T) {
	if _, err := exec.LookPath("wireguard-go"); err != nil {
		t.Skip("wireguard-go is not installed: run hack/prerequisites tests")
	}
	if !isolated(t) {
		return
	}
	const socket, show = "/run/wireguard/slipway-wg.sock", "ip -brief address; ip route show table all"
	h, device := &testHost{t: t}, exec.CommandContext(t.Context(), "wireguard-go", "--foreground", "slipway-wg")
	shell(t, privateNamespaces)
	h.must(device.Start())
	t.Cleanup(func() { _ = device.Wait() })
	before := shell(t, "timeout 300 sh -c 'until [ -S "+socket+" ]; do sleep 0.1; done'; "+show)
	ask := func(request string) string {
		conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
		h.must(err)
		defer conn.Close()
		_, err = io.WriteString(conn, request+"\n\n")
		h.must(err)
		h.must(conn.CloseWrite())
		answer, err := io.ReadAll(conn)
		h.must(err)
		return string(answer)
	}
	network, err := netstate.Take()
	h.must(err)
	ask("set=1\nprivate_key=" + strings.Repeat("48", 32) + "\nlisten_port=8484\npublic_key=" + strings.Repeat("11", 32))
	shell(t, "ip link set slipway-wg up; for a in 10.1.0.0 fd00::; do ip addr add $a dev slipway-wg; done; ip route add 10.1.1.0/24 dev slipway-wg proto 83")
	if got := ask("get=1"); !strings.Contains(got, "private_key") || !strings.Contains(got, "public_key") {
		t.Fatalf("the device has %s", got)
	}
	for range 2 {
		h.must(network.Restore(nil))
	}
	if got, after := ask("get=1"), shell(t, show); strings.Contains(got, "_key") || strings.Contains(got, "8484") || after != before {
		t.Errorf("the device has %s, and the host\n%s", got, after)
	}
}
