// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"net"
	"sync"
	"testing"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/sshtest"
)

// watchful may close a healthy connection on a busy machine, so tests repeat the commands that must succeed.
var watchful = timing{dial: time.Hour, keepalive: 10 * time.Millisecond, silence: 300 * time.Millisecond, idle: time.Hour}

func TestServerThatFallsSilent(t *testing.T) {
	t.Parallel()
	server := sshtest.Start(t, sshtest.Options{})
	node := newPool(t, watchful).Node(Target{Server: account(server)})
	eventually.True(t, "a command without output outlasts the limit of silence", func() bool {
		_, _, _, err := node.Exec(t.Context(), []string{"sleep", "0.5"}, nil)
		return err == nil
	})
	wantProblem(t, whileRunning(t.Context(), t, node, server.Silence), hostsv1.HostUnreachableReason)
	server.Drop()
	eventually.True(t, "the host answers again", func() bool { return ping(t, node) == nil })
}

func TestFirstCommandAfterARebootSucceeds(t *testing.T) {
	host, jump := sshtest.Start(t, sshtest.Options{}), sshtest.Start(t, sshtest.Options{})
	for _, test := range []struct {
		target   Target
		rebooted *sshtest.Server
	}{
		{Target{Server: account(host)}, host},
		{Target{Server: account(host), Jump: account(jump)}, host},
		{Target{Server: account(host), Jump: account(jump)}, jump},
	} {
		node, before := newPool(t, patient).Node(test.target), len(host.Commands())
		for range 5 {
			mustPing(t, node)
			test.rebooted.Reboot()
		}
		if count := len(host.Commands()) - before; count != 5 {
			t.Errorf("%d commands ran instead of 5", count)
		}
	}
}

func TestHostsShareTheirJumpHost(t *testing.T) {
	jump, pool := sshtest.Start(t, sshtest.Options{}), newPool(t, patient)
	servers := []*sshtest.Server{jump}
	var group sync.WaitGroup
	for range 4 {
		host := sshtest.Start(t, sshtest.Options{})
		servers = append(servers, host)
		for range 3 {
			group.Go(func() {
				if err := ping(t, pool.Node(Target{Server: account(host), Jump: account(jump)})); err != nil {
					t.Error(err)
				}
			})
		}
	}
	group.Wait()
	if commands := jump.Commands(); len(commands) > 0 {
		t.Errorf("the jump host ran %q", commands)
	}
	pool.Close()
	for i, server := range servers {
		if logins := server.Logins.Load(); logins != 1 {
			t.Errorf("server %d had %d logins", i, logins)
		}
		eventually.True(t, "Close has closed the connection", func() bool { return server.Open.Load() == 0 })
	}
}

func TestFaultsOfAJumpHost(t *testing.T) {
	host, jump, pool := sshtest.Start(t, sshtest.Options{}), sshtest.Start(t, sshtest.Options{}), newPool(t, patient)
	node := pool.Node(Target{Server: account(host), Jump: account(jump)})
	wantProblem(t, whileRunning(t.Context(), t, node, jump.Drop), hostsv1.HostUnreachableReason)
	mustPing(t, node)

	replaced := account(jump)
	replaced.HostKey = host.HostKey
	wantProblem(t, ping(t, pool.Node(Target{Server: account(host), Jump: replaced})), hostsv1.HostKeyChangedReason,
		"its jump host fails: "+replaced.String()+" has the key")
	closed := account(sshtest.Start(t, sshtest.Options{NoForwarding: true}))
	wantProblem(t, ping(t, pool.Node(Target{Server: account(host), Jump: closed})), hostsv1.HostUnreachableReason, "AllowTcpForwarding")
}

// unconfirmed is a channel whose jump host neither takes data nor confirms the end.
type unconfirmed struct{ net.Conn }

func (unconfirmed) Close() error { return nil }

func TestClosingDoesNotWaitForTheJumpHost(t *testing.T) {
	channel, jump := net.Pipe()
	defer jump.Close()
	conn, ended := detached(unconfirmed{channel}), make(chan error, 2)
	for _, call := range []func([]byte) (int, error){conn.Read, conn.Write} {
		go func() {
			_, err := call(make([]byte, 1<<20))
			ended <- err
		}()
	}
	_ = conn.Close()
	eventually.True(t, "both calls end", func() bool { return len(ended) == 2 })
}

func TestIdleConnectionsEnd(t *testing.T) {
	host, jump, limits := sshtest.Start(t, sshtest.Options{}), sshtest.Start(t, sshtest.Options{}), patient
	limits.keepalive, limits.idle = time.Millisecond, time.Millisecond
	node := newPool(t, limits).Node(Target{Server: account(host), Jump: account(jump)})
	for range 2 {
		if _, _, _, err := node.Exec(t.Context(), []string{"sleep", "0.05"}, nil); err != nil {
			t.Fatalf("a connection in use is not idle: %v", err)
		}
		eventually.True(t, "both connections are closed", func() bool { return host.Open.Load()+jump.Open.Load() == 0 })
	}
}
