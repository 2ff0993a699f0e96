// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net"
	"net/netip"
	"os"
	"os/exec"
	"testing"
	"time"
)

// The test changes rules of iptables, so it runs itself in a new network namespace.
func TestDelayLine(t *testing.T) {
	const inside = "SLIPWAY_TEST_DELAY_LINE"
	if os.Getenv(inside) == "" {
		if os.Getenv("SLIPWAY_TEST_NETNS") == "" {
			t.Skip("set SLIPWAY_TEST_NETNS=1 and run as root; make test WITH=containers does")
		}
		command := exec.CommandContext(t.Context(), "unshare", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh", os.Args[0], "-test.run=^TestDelayLine$")
		command.Env = append(os.Environ(), inside+"=1")
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	endpoint := netip.MustParseAddrPort(listener.Addr().String())
	for loss, timeout := range map[float64]time.Duration{1: 2 * time.Second, 0: time.Minute} {
		line, err := startDelayLine(t.Context(), endpoint, 200*time.Millisecond, loss)
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		connection, err := net.DialTimeout("tcp", endpoint.String(), timeout)
		if took := time.Since(began); (err != nil) != (loss == 1) || took < 200*time.Millisecond || (line.dropped.Load() > 0) != (loss == 1) {
			t.Errorf("with a loss of %v, connecting took %s, with error %v and %d dropped packets", loss, took, err, line.dropped.Load())
		}
		if err == nil {
			connection.Close()
		}
		if err := line.stop(); err != nil {
			t.Fatal(err)
		}
	}
}
