// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"
)

// Answering connects to TCP ports of a target's server, all at once and on the way that SSH takes. It returns those that accept within
// the patience, and an error if an attempt could not be made.
func (p *Pool) Answering(ctx context.Context, target Target, ports []int32, patience time.Duration) (open []int32, failure error) {
	dial := (&net.Dialer{}).DialContext
	if target.Jump != (Server{}) {
		// The dialer for logins would replace the connection to the jump host, and is not for concurrent use.
		jump, err := p.acquire(ctx, Target{Server: target.Jump})
		if err != nil {
			return nil, err
		}
		defer p.release(jump)
		dial = jump.forward
	}
	attempts, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	errs := make([]error, len(ports))
	var group sync.WaitGroup
	for i, port := range ports {
		group.Go(func() {
			conn, err := dial(attempts, "tcp", net.JoinHostPort(target.Server.Address, strconv.Itoa(int(port))))
			errs[i] = err
			if err == nil {
				_ = conn.Close()
			}
		})
	}
	group.Wait()
	failure = ctx.Err()
	for i, err := range errs {
		refused, answered := errors.AsType[*ssh.OpenChannelError](err)
		unresolved, isOfDNS := errors.AsType[*net.DNSError](err)
		switch {
		case err == nil:
			open = append(open, ports[i])
		case answered && refused.Reason == ssh.Prohibited:
			failure = errors.New("the sshd of the jump host forbids the forwarding")
		case isOfDNS:
			failure = unresolved
		}
	}
	return open, failure
}
