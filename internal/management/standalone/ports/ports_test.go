// SPDX-License-Identifier: Apache-2.0

package ports

import (
	"net"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

func TestPorts(t *testing.T) {
	loopback := net.IPv4(127, 0, 0, 1)
	home := datadir.Dir("/some/home")
	first, err := Choose(loopback, home)
	if err != nil || first < minPort || first > maxPort {
		t.Fatal(first, err)
	}
	if second, err := Choose(loopback, home, first); err != nil || second == first {
		t.Errorf("second port %d, first %d, %v", second, first, err)
	}
	busy, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(first)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = busy.Close() }()
	if next, err := Choose(loopback, home); err != nil || next == first {
		t.Errorf("chose port %d, which is in use, %v", next, err)
	}
	err = Check(loopback, first, FlagEtcdPort, 0)
	for _, part := range []string{strconv.Itoa(first), "process " + strconv.Itoa(os.Getpid()), "--etcd-port"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%q is missing in: %v", part, err)
		}
	}
	if err := CheckAddress("192.0.2.1", 0, 0); err == nil || !strings.Contains(err.Error(), "--listen-address") {
		t.Errorf("foreign address: %v", err)
	}
}
