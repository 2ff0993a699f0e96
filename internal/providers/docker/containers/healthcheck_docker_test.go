// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"bufio"
	"crypto/tls"
	"fmt"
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

// checkedServer answers health checks like a busy API server, which needs longer for a TLS handshake than HAProxy waits for a connection.
type checkedServer struct {
	Backend
	unready atomic.Bool
	// toIgnore is the number of checks of liveness that get no answer.
	toIgnore                    atomic.Int32
	liveAnswers, unreadyAnswers atomic.Int32
}

func startCheckedServer(t *testing.T, name string, network Network) *checkedServer {
	t.Helper()
	listener, err := net.Listen("tcp", net.JoinHostPort(network.Gateway.String(), "0"))
	if err != nil {
		t.Fatal(err)
	}
	s := &checkedServer{Backend: Backend{Name: name, Address: network.Gateway.String(), Port: listener.Addr().(*net.TCPAddr).Port}}
	server := &httptest.Server{
		Listener: listener,
		Config:   &http.Server{Handler: s, ErrorLog: log.New(io.Discard, "", 0)},
		TLS: &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			time.Sleep(800 * time.Millisecond)
			return nil, nil
		}},
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	return s
}

func (s *checkedServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Server", s.Name)
	switch {
	case r.URL.Path == "/readyz" && s.unready.Load():
		s.unreadyAnswers.Add(1)
		w.WriteHeader(http.StatusInternalServerError)
	case r.URL.Path == "/livez" && s.toIgnore.Add(-1) >= 0:
		<-r.Context().Done()
	case r.URL.Path == "/livez":
		s.liveAnswers.Add(1)
	}
}

// failReadiness returns after HAProxy has marked the server down: it starts a check only after it has counted the previous one.
func (s *checkedServer) failReadiness(t *testing.T) {
	t.Helper()
	s.unready.Store(true)
	eventually.True(t, s.Name+" has failed three checks of readiness", func() bool { return s.unreadyAnswers.Load() > 3 })
}

func TestHealthCheckInDocker(t *testing.T) {
	t.Parallel()
	t.Run("alone", func(t *testing.T) {
		t.Parallel()
		c, network := setUpRealLoadBalancer(t)
		only := startCheckedServer(t, "only", network)
		closed := only.connect(t, balance(t, c, only.Backend, Backend{Name: "leaving", Address: "127.0.0.1", Port: 1, Backup: true}))
		before := only.liveAnswers.Load()
		only.toIgnore.Store(3)
		eventually.True(t, "the server answers again", func() bool { return only.toIgnore.Load() < 0 && only.liveAnswers.Load() > before })
		if closed.Load() {
			t.Error("the only server has lost its connection")
		}
	})
	t.Run("with another", func(t *testing.T) {
		t.Parallel()
		c, network := setUpRealLoadBalancer(t)
		first, other := startCheckedServer(t, "first", network), startCheckedServer(t, "other", network)
		address := balance(t, c, first.Backend, other.Backend)
		closed := first.connect(t, address)

		first.failReadiness(t)
		eventually.NoError(t, "the other gets three connections in a row", func() (err error) {
			for i := 0; i < 3 && err == nil; i++ {
				_, err = other.dial(t, address)
			}
			return err
		})
		other.failReadiness(t)
		first.expectNewConnections(t, address)
		if closed.Load() {
			t.Fatal("a server that is live but not ready has lost its connection")
		}
		first.toIgnore.Store(3) // later checks pass again, so a load balancer with more patience would never close it
		eventually.True(t, "three checks without an answer close the connection", closed.Load)
	})
}

// balance returns the address of a new load balancer.
func balance(t *testing.T, c *Client, backends ...Backend) string {
	t.Helper()
	config, err := HAProxyConfig(backends)
	if err != nil {
		t.Fatal(err)
	}
	balancer, err := c.CreateLoadBalancer(t.Context(), LoadBalancerSpec{Cluster: Key{Namespace: "default", Name: "busy"}, Config: config})
	if err != nil {
		t.Fatal(err)
	}
	return net.JoinHostPort(balancer.Address.String(), "6443")
}

// dial returns a new connection through the load balancer, if this server has answered a request on it.
func (s *checkedServer) dial(t *testing.T, address string) (net.Conn, error) {
	connection, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { connection.Close() })
	fmt.Fprint(connection, "GET / HTTP/1.1\r\nHost: test\r\n\r\n")
	response, err := http.ReadResponse(bufio.NewReader(connection), nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if name := response.Header.Get("Server"); name != s.Name {
		return nil, fmt.Errorf("%s has answered", name)
	}
	return connection, nil
}

func (s *checkedServer) expectNewConnections(t *testing.T, address string) (connection net.Conn) {
	t.Helper()
	eventually.NoError(t, s.Name+" gets new connections", func() (err error) {
		connection, err = s.dial(t, address)
		return err
	})
	return connection
}

// connect holds an idle connection to the server, and returns whether it was closed. If this machine stalls, the first check rightly
// fails, and the next connection tries again. With too short a timeout, no check is answered.
func (s *checkedServer) connect(t *testing.T, address string) (closed *atomic.Bool) {
	t.Helper()
	var before int32
	eventually.True(t, "a connection to a busy server outlasts two checks", func() bool {
		if closed == nil || closed.Load() {
			connection := s.expectNewConnections(t, address)
			closed, before = &atomic.Bool{}, s.liveAnswers.Load()
			go func(closed *atomic.Bool) {
				_, _ = connection.Read(make([]byte, 1)) // the server sends nothing more
				closed.Store(true)
			}(closed)
		}
		return s.liveAnswers.Load() >= before+2 && !closed.Load()
	})
	return closed
}
