// SPDX-License-Identifier: Apache-2.0

package wiring

import (
	"io"
	"net"
	"sync"
	"testing"
)

// Relay forwards TCP connections, so that a test can interrupt the workload cluster while the management cluster works.
type Relay struct {
	listener net.Listener

	mu   sync.Mutex
	down bool
	open []net.Conn
}

func startRelay(t *testing.T, server string) *Relay {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &Relay{listener: listener}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go r.forward(client, server)
		}
	}()
	return r
}

// SetDown begins or ends an outage, which closes all open and new connections.
func (r *Relay) SetDown(down bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.down = down; down {
		for _, connection := range r.open {
			_ = connection.Close() // it may be closed
		}
		r.open = nil
	}
}

func (r *Relay) forward(client net.Conn, address string) {
	defer client.Close()
	r.mu.Lock()
	down := r.down
	r.open = append(r.open, client)
	r.mu.Unlock()
	if down {
		return
	}
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client) // the peers report errors
	}()
	_, _ = io.Copy(client, server)
}
