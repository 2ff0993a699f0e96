// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/sshtest"
)

func TestAnyKeyOfTheServerCanBePinned(t *testing.T) {
	curve, curveErr := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	primes, err := rsa.GenerateKey(rand.Reader, 1024)
	if err := errors.Join(curveErr, err); err != nil {
		t.Fatal(err)
	}
	keys := []*sshtest.Key{sshtest.KeyOf(t, primes), sshtest.KeyOf(t, curve), sshtest.NewKey(t)}
	server, pool := sshtest.Start(t, sshtest.Options{HostKeys: []ssh.Signer{keys[0].Signer, keys[1].Signer, keys[2].Signer}}), newPool(t, patient)
	for _, key := range keys {
		target := Target{Server: account(server)}
		target.Server.HostKey = key.Public + " root@host\n"
		mustPing(t, pool.Node(target))
		shown, err := pool.HostKey(t.Context(), target, key.PublicKey().Type())
		if err != nil || ssh.FingerprintSHA256(shown) != ssh.FingerprintSHA256(key.PublicKey()) {
			t.Errorf("asked for %s, got %v, %v", key.PublicKey().Type(), shown, err)
		}
	}
	if logins := server.Logins.Load(); logins != 3 {
		t.Errorf("%d logins, but HostKey must not log in", logins)
	}

	// A server without a key of the pinned type has changed its key too.
	other := sshtest.Start(t, sshtest.Options{})
	target := Target{Server: account(other)}
	target.Server.HostKey = keys[0].Public
	wantProblem(t, ping(t, pool.Node(target)), hostsv1.HostKeyChangedReason)
}

func TestWrongKeys(t *testing.T) {
	server, other := sshtest.Start(t, sshtest.Options{}), sshtest.NewKey(t)
	own, foreign := ssh.FingerprintSHA256(server.HostKeys[0].PublicKey()), ssh.FingerprintSHA256(other.PublicKey())
	for _, test := range []struct {
		change       func(*Server)
		reason, want string
	}{
		{func(s *Server) { s.HostKey = other.Public }, hostsv1.HostKeyChangedReason, "has the key " + own + " instead of " + foreign},
		{func(s *Server) { s.HostKey = "" }, hostsv1.HostKeyChangedReason, "is not a public key"},
		{func(s *Server) { s.HostKey = s.PrivateKey }, hostsv1.HostKeyChangedReason, "is not a public key"},
		{func(s *Server) { s.PrivateKey = other.Private }, hostsv1.LoginFailedReason, "refuses the key " + foreign + " for admin"},
		{func(s *Server) { s.PrivateKey = strings.ReplaceAll(s.PrivateKey, "OPENSSH", "OTHER") }, hostsv1.LoginFailedReason, "invalid or has a passphrase"},
	} {
		target := Target{Server: account(server)}
		test.change(&target.Server)
		wantProblem(t, ping(t, newPool(t, patient).Node(target)), test.reason, test.want)
	}
	if logins := server.Logins.Load(); logins != 0 {
		t.Errorf("%d logins", logins)
	}
}

func TestServerThatHangsInTheHandshake(t *testing.T) {
	server, limits := sshtest.Start(t, sshtest.Options{}), patient
	server.Silence()
	limits.dial = 20 * time.Millisecond
	pool, target := newPool(t, limits), Target{Server: account(server)}
	wantProblem(t, ping(t, pool.Node(target)), hostsv1.HostUnreachableReason, "does not answer")
	_, err := pool.HostKey(t.Context(), target)
	wantProblem(t, err, hostsv1.HostUnreachableReason, "does not answer")
	eventually.True(t, "the connections are closed", func() bool { return server.Open.Load() == 0 })

	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, _, _, err = newPool(t, patient).Node(target).Exec(ctx, []string{"true"}, nil)
	wantProblem(t, err, hostsv1.HostUnreachableReason, "does not answer")
}

func TestCausesOfUnreachableServers(t *testing.T) {
	for want, cause := range map[string]error{
		"the name of db:22 cannot be resolved": &net.DNSError{},
		"db:22 refuses connections":            syscall.ECONNREFUSED,
		"db:22 does not answer":                syscall.EHOSTUNREACH,
		"db:22 has only outdated algorithms":   &ssh.AlgorithmNegotiationError{},
		"the connection to db:22 was lost":     syscall.ECONNRESET,
	} {
		dial := func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.OpError{Op: "dial", Err: cause}
		}
		key := sshtest.NewKey(t)
		_, err := patient.login(t.Context(), dial, Server{Address: "db", Port: 22, HostKey: key.Public, PrivateKey: key.Private})
		wantProblem(t, err, hostsv1.HostUnreachableReason, want)
	}
}
