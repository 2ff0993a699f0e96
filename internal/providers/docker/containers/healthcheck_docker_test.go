// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/eventually"
)

// A busy API server needs longer for a TLS handshake than HAProxy waits for a connection. Its clients must stay
// connected, unlike those of a server that does not answer at all while there is another.
func TestHealthCheckInDocker(t *testing.T) {
	t.Parallel()
	t.Run("alone", func(t *testing.T) { testHealthCheck(t, true) })
	t.Run("with another", func(t *testing.T) { testHealthCheck(t, false) })
}

func testHealthCheck(t *testing.T, alone bool) {
	t.Parallel()
	c, network := setUpRealLoadBalancer(t)
	var answered, toIgnore atomic.Int32
	port := serveWithSlowHandshakes(t, network.Gateway.String(), func() { answered.Add(1) }, func() {
		if toIgnore.Add(-1) >= 0 {
			<-t.Context().Done()
		}
		time.Sleep(800 * time.Millisecond)
	})
	backends := []Backend{{Name: "host", Address: network.Gateway.String(), Port: port}}
	if !alone {
		backends = append(backends, Backend{Name: "other", Address: "127.0.0.1", Port: 1, Weight: new(0)})
	}
	config, err := HAProxyConfig(backends)
	if err != nil {
		t.Fatal(err)
	}
	balancer, err := c.CreateLoadBalancer(t.Context(), LoadBalancerSpec{Cluster: Key{Namespace: "default", Name: "busy"}, Config: config})
	if err != nil {
		t.Fatal(err)
	}
	// If this machine stalls, a check rightly fails, and the next connection tries again. With too short a timeout, none is answered.
	var closed *atomic.Bool
	var before int32
	eventually.True(t, "a connection to a busy server outlasts two checks", func() bool {
		if closed == nil || closed.Load() {
			closed, before = holdConnection(t, net.JoinHostPort(balancer.Address.String(), "6443")), answered.Load()
		}
		return answered.Load() >= before+2 && !closed.Load()
	})
	toIgnore.Store(3) // later checks pass again, so a load balancer with more patience would never close it
	if !alone {
		eventually.True(t, "three checks without an answer close the connection", closed.Load)
		return
	}
	before = answered.Load()
	eventually.True(t, "the server answers again", func() bool { return toIgnore.Load() < 0 && answered.Load() >= before+2 })
	if closed.Load() {
		t.Error("the only server has lost its connection")
	}
}

// holdConnection opens an idle connection, and returns whether it has failed or was closed.
func holdConnection(t *testing.T, address string) *atomic.Bool {
	closed := &atomic.Bool{}
	connection, err := net.Dial("tcp", address)
	if err != nil {
		closed.Store(true)
		return closed
	}
	t.Cleanup(func() { connection.Close() })
	go func() {
		_, _ = connection.Read(make([]byte, 1)) // the server sends nothing
		closed.Store(true)
	}()
	return closed
}

// serveWithSlowHandshakes starts an HTTPS server that calls delay in each handshake and answer in each request, and returns its port.
func serveWithSlowHandshakes(t *testing.T, address string, answer, delay func()) int {
	t.Helper()
	listener, err := net.Listen("tcp", net.JoinHostPort(address, "0"))
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{
		Listener: listener,
		Config:   &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { answer() }), ErrorLog: log.New(io.Discard, "", 0)},
		TLS: &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			delay()
			return nil, nil
		}},
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	return listener.Addr().(*net.TCPAddr).Port
}
