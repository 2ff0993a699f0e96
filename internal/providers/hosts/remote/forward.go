// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"golang.org/x/crypto/ssh"
)

// ErrForbidden reports an sshd that forwards no connections to an address.
var ErrForbidden = errors.New("its sshd forbids the forwarding")

// Dial connects from the host to an address. The context limits only the attempt.
func (n Node) Dial(ctx context.Context, address string) (net.Conn, error) {
	c, err := n.pool.acquire(ctx, n.target)
	if err != nil {
		return nil, err
	}
	channel, err := c.forward(ctx, "tcp", address)
	if err == nil {
		return releasingConn{detached(channel), sync.OnceFunc(func() { n.pool.release(c) })}, nil
	}
	n.pool.release(c)
	switch refused, answered := errors.AsType[*ssh.OpenChannelError](err); {
	case answered && refused.Reason == ssh.Prohibited:
		return nil, ErrForbidden
	case answered:
		return nil, fmt.Errorf("%s: %.100s", address, refused.Message)
	case ctx.Err() == nil:
		n.pool.dropIfStale(n.target, c, err)
	}
	return nil, unreachable(n.target.Server, err)
}

type releasingConn struct {
	net.Conn
	release func()
}

func (c releasingConn) Close() error {
	c.release()
	return c.Conn.Close()
}
