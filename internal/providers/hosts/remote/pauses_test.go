// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"context"
	"net"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/sshtest"
)

// limitedServer is behind ufw's rules, which reject the sixth hit in 30 seconds, and count a rejected attempt twice.
type limitedServer struct {
	hits    []time.Time
	refusal error
}

func (s *limitedServer) dial(context.Context, string, string) (net.Conn, error) {
	s.hits = append(slices.DeleteFunc(s.hits, func(hit time.Time) bool { return time.Since(hit) > 30*time.Second }), time.Now())
	if len(s.hits) < 6 {
		return nil, nil
	}
	s.hits = append(s.hits, time.Now())
	return nil, s.refusal
}

func TestRetriesDoNotSustainARateLimit(t *testing.T) {
	for _, refusal := range []error{syscall.ECONNREFUSED, &ssh.OpenChannelError{Reason: ssh.ConnectionFailed, Message: "Connection refused"}} {
		synctest.Test(t, func(t *testing.T) {
			server, pool, began := &limitedServer{slices.Repeat([]time.Time{time.Now()}, 6), refusal}, NewPool(), time.Now()
			defer pool.Close()
			for i := 0; ; i++ {
				target := Target{Server: Server{Address: "db", Port: 22, User: []string{"a", "b", "c"}[i%3]}}
				if _, err := pool.pauses.around(target, pool.timing.pause, server.dial)(t.Context(), "tcp", ""); err == nil {
					return
				} else if time.Sleep(time.Second); time.Since(began) > 2*time.Minute {
					t.Fatalf("the server still refuses: %v", err)
				}
			}
		})
	}
}

func TestCommandsShareThePauseOfTheirServer(t *testing.T) {
	server, limits := sshtest.Start(t, sshtest.Options{}), patient
	limits.pause = time.Hour
	pool, target := newPool(t, limits), Target{Server: account(server)}
	refuse := func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
	_, _ = pool.pauses.around(target, limits.pause, refuse)(t.Context(), "tcp", "")
	target.Server.User = "root"
	wantProblem(t, ping(t, pool.Node(target)), hostsv1.HostUnreachableReason, "refuses connections", "rate limit")
	mustPing(t, pool.Node(Target{Server: account(sshtest.Start(t, sshtest.Options{}))}))
}
