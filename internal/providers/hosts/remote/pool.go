// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// Pool keeps one connection to each target, and more if its sshd limits their sessions.
// Hosts share the connection to their jump host, whose sshd refuses many logins at once.
type Pool struct {
	timing timing
	ctx    context.Context
	cancel context.CancelFunc

	mu          sync.Mutex
	connections map[Target]*connection
	pauses      pauses
}

// connection is open or being opened. alive, client and err are set when ready is closed.
type connection struct {
	alive  context.Context
	ready  chan struct{}
	client *ssh.Client
	err    error
	// users and lastUse belong to the lock of the Pool.
	users   int
	lastUse time.Time
	// served is true after the first session.
	served atomic.Bool
}

// NewPool returns a Pool without connections.
func NewPool() *Pool {
	ctx, cancel := context.WithCancel(context.Background())
	return &Pool{timing: defaultTiming, ctx: ctx, cancel: cancel, connections: map[Target]*connection{}, pauses: pauses{byServer: map[string]pause{}}}
}

// Close closes all connections.
func (p *Pool) Close() { p.cancel() }

// acquire returns the connection to a target, which stays open until release is called.
func (p *Pool) acquire(ctx context.Context, target Target) (*connection, error) {
	p.mu.Lock()
	c := p.connections[target]
	if c == nil {
		c = &connection{ready: make(chan struct{})}
		p.connections[target] = c
		go p.maintain(target, c)
	}
	c.users++
	p.mu.Unlock()
	var err error
	select {
	case <-c.ready:
		err = c.err
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		p.release(c)
		return nil, err
	}
	return c, nil
}

func (p *Pool) release(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.users, c.lastUse = c.users-1, time.Now()
}

// full reports whether other sessions can be the reason for which a server has refused one.
func (p *Pool) full(c *connection) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return c.users > 0 || c.served.Load()
}

// forget makes the next command open a new connection. With onlyIdle it leaves one that is in use or was used lately.
func (p *Pool) forget(target Target, c *connection, onlyIdle bool) (forgotten bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if onlyIdle && (c.users > 0 || time.Since(c.lastUse) < p.timing.idle) {
		return false
	}
	if p.connections[target] == c {
		delete(p.connections, target)
	}
	return true
}

// dialerFor returns the way to a target, and the function to call when its connection has ended.
func (p *Pool) dialerFor(ctx context.Context, target Target) (dial dialer, done func(), err error) {
	if target.Jump == (Server{}) {
		return (&net.Dialer{}).DialContext, func() {}, nil
	}
	via := Target{Server: target.Jump}
	jump, err := p.acquire(ctx, via)
	if problem, known := errors.AsType[*hosts.Problem](err); known {
		return nil, nil, &hosts.Problem{
			Reason: problem.Reason, Cause: hostsv1.CauseJumpHostFails, Message: "its jump host fails: " + problem.Message, Remedy: problem.Remedy,
		}
	} else if err != nil {
		return nil, nil, err
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		channel, err := jump.forward(ctx, network, address)
		if ctx.Err() == nil && p.dropIfStale(via, jump, err) {
			var next *connection
			if next, err = p.acquire(ctx, via); err == nil {
				p.release(jump)
				jump = next
				channel, err = jump.forward(ctx, network, address)
			}
		}
		if err != nil {
			return nil, err
		}
		return detached(channel), nil
	}, func() { p.release(jump) }, nil
}

// forward also ends with the connection. The library never answers for a channel that is opened while the connection breaks.
func (c *connection) forward(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.alive, cancel)()
	channel, err := c.client.DialContext(ctx, network, address)
	if err != nil && c.alive.Err() != nil {
		return nil, io.EOF
	}
	return channel, err
}

// dropIfStale closes a connection on which the server has not even refused a new channel, as after its reboot.
func (p *Pool) dropIfStale(target Target, c *connection, openErr error) (dropped bool) {
	if refused := (*ssh.OpenChannelError)(nil); openErr == nil || errors.As(openErr, &refused) {
		return false
	}
	p.forget(target, c, false)
	_ = c.client.Close()
	return true
}

// detached returns a connection whose reads and writes end when it is closed. On a channel they end only when the jump host confirms,
// which waits for minutes if it has data for a dead host.
func detached(channel net.Conn) net.Conn {
	near, far := net.Pipe()
	relay := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go relay(far, channel)
	go relay(channel, far)
	return near
}

// maintain opens a connection, and keeps it alive until it is idle or lost.
func (p *Pool) maintain(target Target, c *connection) {
	dial, done, err := p.dialerFor(p.ctx, target)
	if err == nil {
		defer done()
		c.client, err = p.timing.login(p.ctx, p.pauses.around(target, p.timing.pause, dial), target.Server)
	}
	c.err = err
	if err != nil {
		p.forget(target, c, false)
		close(c.ready)
		return
	}
	alive, lost := context.WithCancel(p.ctx)
	defer lost()
	c.alive = alive
	close(c.ready)
	context.AfterFunc(alive, func() {
		p.forget(target, c, false)
		_ = c.client.Close()
	})
	go func() {
		_ = c.client.Wait()
		lost()
	}()
	for {
		select {
		case <-alive.Done():
			return
		case <-time.After(p.timing.keepalive):
		}
		if p.forget(target, c, true) {
			return
		}
		if _, _, err := c.client.SendRequest("keepalive@openssh.com", true, nil); err != nil {
			return
		}
	}
}

// HostKey returns the key that a server shows, without logging in. It prefers the types of keys that the caller knows already. A jump
// host must have its pinned key.
func (p *Pool) HostKey(ctx context.Context, target Target, knownTypes ...string) (ssh.PublicKey, error) {
	dial, done, err := p.dialerFor(ctx, target)
	if err != nil {
		return nil, err
	}
	defer done()
	shown := make(chan ssh.PublicKey, 1)
	_, err = p.timing.connect(ctx, dial, target.Server, &ssh.ClientConfig{
		HostKeyAlgorithms: algorithmsFor(knownTypes...),
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			shown <- key
			return errors.New("the key is known")
		},
	})
	if len(shown) == 0 {
		return nil, unreachable(target.Server, err)
	}
	return <-shown, nil
}

// Blocked reports whether a connection to a port fails on the way to a target. It is false if a jump host does not permit the attempt.
func (p *Pool) Blocked(ctx context.Context, target Target, port netip.AddrPort) bool {
	dial, done, err := p.dialerFor(ctx, target)
	if err != nil {
		return false
	}
	defer done()
	conn, err := dial(ctx, "tcp", port.String())
	if err == nil {
		_ = conn.Close()
		return false
	}
	var refused *ssh.OpenChannelError
	return !errors.As(err, &refused) || refused.Reason != ssh.Prohibited
}
