// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"context"
	"errors"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// maxDoublings ends the growth at 32 seconds. ufw's limit counts the attempts of the last 30, also rejected ones.
const maxDoublings = 5

// pauses spares a server that refuses connections, for all callers and accounts: their retries would keep a rate limit tripped.
type pauses struct {
	mu       sync.Mutex
	byServer map[string]pause
}

type pause struct {
	refusals int
	until    time.Time
	err      error
}

// around returns a dialer that repeats the last refusal during a pause. first is the length of the first one.
func (p *pauses) around(target Target, first time.Duration, dial dialer) dialer {
	server := target.Jump.String() + " " + target.Server.String()
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		p.mu.Lock()
		last := p.byServer[server]
		p.mu.Unlock()
		if time.Now().Before(last.until) {
			return nil, last.err
		}
		conn, err := dial(ctx, network, address)
		p.mu.Lock()
		defer p.mu.Unlock()
		maps.DeleteFunc(p.byServer, func(name string, old pause) bool { return name == server || time.Since(old.until) > time.Hour })
		if isRefusal(err) {
			p.byServer[server] = pause{last.refusals + 1, time.Now().Add(first << min(last.refusals, maxDoublings)), err}
		}
		return conn, err
	}
}

// isRefusal includes that which a jump host reports, in the words of its system.
func isRefusal(err error) bool {
	if channel, answered := errors.AsType[*ssh.OpenChannelError](err); answered {
		return channel.Reason == ssh.ConnectionFailed && foreign.JumpTargetRefused(channel.Message)
	}
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, refusedOnWindows)
}
