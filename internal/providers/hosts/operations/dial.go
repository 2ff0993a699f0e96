// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

// Dial connects from a claimed Host to an address. If sshd forbids that, the agent relays the bytes.
func (c *Client) Dial(ctx context.Context, host *hostsv1.Host, address string) (net.Conn, error) {
	on := OnHost(plan.Ref{}, host)
	target, err := c.target(ctx, host.Namespace, on)
	if err != nil {
		return nil, err
	}
	if conn, err := c.pool.Node(target).Dial(ctx, address); !errors.Is(err, remote.ErrForbidden) {
		return conn, err
	}
	opened, failed := make(chan net.Conn), make(chan error, 1)
	call := access.Call{Args: []string{"relay", address}, Talk: func(conn net.Conn) {
		if _, err := conn.Read(make([]byte, 1)); err == nil {
			select {
			case opened <- conn:
				return
			case <-ctx.Done():
			}
		}
		_ = conn.Close()
	}}
	// A connection holds no lock, because it would delay the release for as long as it is open.
	go func() {
		failed <- c.Agent.Run(context.WithoutCancel(ctx), c.through(target, on.ClaimID, inspectingScript), call)
	}()
	select {
	case conn := <-opened:
		return conn, nil
	case err := <-failed:
		return nil, cmp.Or(err, io.EOF)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
