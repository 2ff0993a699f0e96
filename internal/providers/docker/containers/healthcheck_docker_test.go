// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"
	"time"
)

// A busy API server needs longer for a TLS handshake than HAProxy waits for a connection. Its clients must stay
// connected, unlike those of a server that does not answer at all.
func TestHealthCheckInDocker(t *testing.T) {
	c, network := setUpRealLoadBalancer(t)
	var frozen atomic.Bool
	port := serveWithSlowHandshakes(t, network.Gateway.String(), func() {
		time.Sleep(800 * time.Millisecond)
		if frozen.Load() {
			<-t.Context().Done()
		}
	})
	config, err := HAProxyConfig([]Backend{{Name: "host", Address: network.Gateway.String(), Port: port}})
	if err != nil {
		t.Fatal(err)
	}
	balancer, err := c.CreateLoadBalancer(t.Context(), LoadBalancerSpec{Cluster: Key{Namespace: "default", Name: "busy"}, Config: config})
	if err != nil {
		t.Fatal(err)
	}
	var connection net.Conn
	if err := eventually(func() bool {
		connection, err = net.Dial("tcp", net.JoinHostPort(balancer.Address.String(), "6443"))
		return err == nil
	}); err != nil {
		t.Fatalf("the load balancer does not listen: %v", err)
	}
	defer connection.Close()
	closedWithin := func(limit time.Duration) bool {
		_ = connection.SetReadDeadline(time.Now().Add(limit))
		_, err := connection.Read(make([]byte, 1))
		return !errors.Is(err, os.ErrDeadlineExceeded)
	}
	if closedWithin(5 * time.Second) {
		t.Fatal("the load balancer closed a connection to a busy server")
	}
	frozen.Store(true)
	began := time.Now()
	if !closedWithin(15 * time.Second) {
		t.Fatal("the load balancer keeps a connection to a frozen server")
	}
	t.Logf("closed %s after the server froze", time.Since(began).Round(100*time.Millisecond))
}

// serveWithSlowHandshakes starts an HTTPS server that calls delay in each handshake, and returns its port.
func serveWithSlowHandshakes(t *testing.T, address string, delay func()) int {
	t.Helper()
	listener, err := net.Listen("tcp", net.JoinHostPort(address, "0"))
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{
		Listener: listener,
		Config:   &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), ErrorLog: log.New(io.Discard, "", 0)},
		TLS: &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			delay()
			return nil, nil
		}},
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	return listener.Addr().(*net.TCPAddr).Port
}
