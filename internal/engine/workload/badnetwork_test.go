// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"io"
	"math/rand"
	"net"
	"sync"
	"testing"
	"time"
)

// badNetwork is a TCP proxy that delays data, breaks connections, and leaves them half open.
type badNetwork struct {
	listener net.Listener
	server   string
	delay    time.Duration // in each direction

	mu       sync.Mutex
	lifetime func() time.Duration // of new connections; nil means forever
	open     map[*proxiedConn]bool
	accepted int
}

// proxiedConn is one connection through the proxy.
type proxiedConn struct {
	client, server net.Conn
	frozen         chan struct{} // closed to stop forwarding
	closed         chan struct{} // closed with the connection
	once           sync.Once
}

func (c *proxiedConn) close() {
	c.once.Do(func() {
		close(c.closed)
		_ = c.client.Close()
		_ = c.server.Close()
	})
}

func startBadNetwork(t *testing.T, server string, delay time.Duration) *badNetwork {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &badNetwork{listener: listener, server: server, delay: delay, open: map[*proxiedConn]bool{}}
	t.Cleanup(func() {
		_ = listener.Close()
		n.takeAll((*proxiedConn).close)
	})
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go n.serve(conn)
		}
	}()
	return n
}

func (n *badNetwork) address() string { return n.listener.Addr().String() }

// limitLifetime closes new connections after a random time between least and most. Seed 0 disables it.
func (n *badNetwork) limitLifetime(seed int64, least, most time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	random := rand.New(rand.NewSource(seed)) // used under the mutex
	n.lifetime = func() time.Duration { return least + time.Duration(random.Int63n(int64(most-least))) }
	if seed == 0 {
		n.lifetime = nil
	}
}

// freeze leaves all connections half open: they stay, but forward nothing.
func (n *badNetwork) freeze() {
	n.takeAll(func(c *proxiedConn) { close(c.frozen) })
}

// takeAll removes all connections from the list and calls do for each.
func (n *badNetwork) takeAll(do func(*proxiedConn)) {
	n.mu.Lock()
	open := n.open
	n.open = map[*proxiedConn]bool{}
	n.mu.Unlock()
	for c := range open {
		do(c)
	}
}

func (n *badNetwork) connectionCount() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.accepted
}

func (n *badNetwork) serve(client net.Conn) {
	server, err := net.Dial("tcp", n.server)
	if err != nil {
		_ = client.Close()
		return
	}
	c := &proxiedConn{client: client, server: server, frozen: make(chan struct{}), closed: make(chan struct{})}
	n.mu.Lock()
	n.open[c] = true
	n.accepted++
	if n.lifetime != nil {
		time.AfterFunc(n.lifetime(), c.close)
	}
	n.mu.Unlock()
	// Include the delay of the TCP handshake, which the proxy answers itself.
	go n.forward(c, client, server, 2*n.delay)
	go n.forward(c, server, client, 0)
}

// forward delays each piece of data.
func (n *badNetwork) forward(c *proxiedConn, from io.Reader, to io.Writer, before time.Duration) {
	type piece struct {
		data []byte
		due  time.Time
	}
	pieces := make(chan piece, 1024)
	go func() {
		defer close(pieces)
		ready := time.Now().Add(before)
		for {
			buffer := make([]byte, 32<<10)
			read, err := from.Read(buffer)
			due := time.Now().Add(n.delay)
			if earliest := ready.Add(n.delay); due.Before(earliest) {
				due = earliest
			}
			select {
			case pieces <- piece{buffer[:read], due}:
			case <-c.closed:
				return
			}
			if err != nil {
				return
			}
		}
	}()
	for p := range pieces {
		timer := time.NewTimer(time.Until(p.due))
		select {
		case <-timer.C:
		case <-c.closed:
			timer.Stop()
			return
		}
		select {
		case <-c.frozen:
			<-c.closed
			return
		default:
		}
		if _, err := to.Write(p.data); err != nil {
			break
		}
	}
	c.close()
}
