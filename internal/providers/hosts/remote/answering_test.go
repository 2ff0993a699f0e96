// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/sshtest"
)

func TestAnsweringPorts(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	// The near end of a connection keeps its port from other programs, and accepts nothing.
	conn, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ports := []int32{int32(conn.LocalAddr().(*net.TCPAddr).Port), int32(listener.Addr().(*net.TCPAddr).Port)}
	pool, server := newPool(t, patient), Server{Address: "127.0.0.1"}
	for _, jump := range []Server{{}, account(sshtest.Start(t, sshtest.Options{}))} {
		if open, err := pool.Answering(t.Context(), Target{Server: server, Jump: jump}, ports, time.Minute); err != nil || !slices.Equal(open, ports[1:]) {
			t.Errorf("through %v: got %v of %v, and %v", jump, open, ports, err)
		}
	}
	closed := Target{Server: server, Jump: account(sshtest.Start(t, sshtest.Options{NoForwarding: true}))}
	if _, err := pool.Answering(t.Context(), closed, ports, time.Minute); err == nil || !strings.Contains(err.Error(), "forbids") {
		t.Errorf("through a jump host that forwards nothing: %v", err)
	}
}
