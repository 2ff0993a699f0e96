// SPDX-License-Identifier: Apache-2.0

package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Server is an account on an SSH server.
type Server struct {
	Address string
	Port    int32
	User    string
	// HostKey is the server's public key in the format of authorized_keys, and PrivateKey the account's key without a passphrase.
	HostKey, PrivateKey string
	// Certificate is a user certificate for PrivateKey; empty for none.
	Certificate string
}

// String returns the address with the port.
func (s Server) String() string { return net.JoinHostPort(s.Address, strconv.Itoa(int(s.Port))) }

// Target is a host, and the server through which it is reached. Jump is the zero value if there is none.
type Target struct {
	Server, Jump Server
	// ordinal distinguishes the connections to one host.
	ordinal int
}

// timing has the limits of connections. Tests shorten them.
type timing struct {
	// dial limits a connection with its handshake. A connection asks for a sign of life after each keepalive, and ends after silence
	// without any data, or after idle without a command. pause follows the first refused connection.
	dial, keepalive, silence, idle, pause time.Duration
}

var defaultTiming = timing{dial: 15 * time.Second, keepalive: 5 * time.Second, silence: 20 * time.Second, idle: 3 * time.Minute, pause: time.Second}

// dialer opens a TCP connection, directly or through a jump host.
type dialer func(ctx context.Context, network, address string) (net.Conn, error)

// watchedConn closes a connection on which nothing arrives.
type watchedConn struct {
	net.Conn
	silence  time.Duration
	watchdog *time.Timer
}

func (c *watchedConn) Read(data []byte) (int, error) {
	count, err := c.Conn.Read(data)
	if count > 0 {
		c.watchdog.Reset(c.silence)
	}
	return count, err
}

func (t timing) connect(ctx context.Context, dial dialer, server Server, config *ssh.ClientConfig) (*ssh.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, t.dial)
	defer cancel()
	conn, err := dial(ctx, "tcp", server.String())
	if err != nil {
		return nil, err
	}
	// The defaults lack the large Diffie-Hellman groups, which some hardened servers require.
	config.SetDefaults()
	config.KeyExchanges = append(config.KeyExchanges, ssh.KeyExchangeDH16SHA512, ssh.KeyExchangeDHGEXSHA256)
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	watched := &watchedConn{Conn: conn, silence: t.silence, watchdog: time.AfterFunc(t.silence, func() { _ = conn.Close() })}
	connection, channels, requests, err := ssh.NewClientConn(watched, server.String(), config)
	if !stop() {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, err
	}
	return ssh.NewClient(connection, channels, requests), nil
}

// login connects to a server that has its pinned key.
func (t timing) login(ctx context.Context, dial dialer, server Server) (*ssh.Client, error) {
	signer, err := server.signer()
	if err != nil {
		return nil, err
	}
	return t.loginWith(ctx, dial, server, signer)
}

func (t timing) loginWith(ctx context.Context, dial dialer, server Server, signers ...ssh.Signer) (*ssh.Client, error) {
	pinned, _, _, _, err := ssh.ParseAuthorizedKey([]byte(server.HostKey))
	if err != nil {
		return nil, &hosts.Problem{Reason: hostsv1.HostKeyChangedReason, Message: fmt.Sprintf("hostKey for %s is not a public key", server),
			Remedy: "set it to the content of a file /etc/ssh/ssh_host_*_key.pub of that server"}
	}
	var presented atomic.Pointer[ssh.PublicKey]
	client, err := t.connect(ctx, dial, server, &ssh.ClientConfig{
		User: server.User, Auth: []ssh.AuthMethod{ssh.PublicKeys(signers...)}, HostKeyAlgorithms: algorithmsFor(pinned.Type()),
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			if bytes.Equal(key.Marshal(), pinned.Marshal()) {
				return nil
			}
			presented.Store(&key)
			return errors.New("another host key")
		},
	})
	switch {
	case err == nil:
		return client, nil
	case presented.Load() != nil:
		return nil, &hosts.Problem{Reason: hostsv1.HostKeyChangedReason,
			Message: fmt.Sprintf("%s has the key %s instead of %s", server, ssh.FingerprintSHA256(*presented.Load()), ssh.FingerprintSHA256(pinned)),
			Remedy:  "if it was installed again, accept the new key with slipway host add; else another machine has its address"}
	case foreign.SSHLoginRefused(err):
		return nil, refusal(server, signers)
	}
	return nil, unreachable(server, err)
}

// algorithmsFor prefers the algorithms of some types of keys. A server has several keys, and would else show another than the known one.
// The others follow, so that a server without such a key shows another.
func algorithmsFor(keyTypes ...string) []string {
	var preferred []string
	for _, keyType := range append(keyTypes, ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoRSA) {
		if keyType == ssh.KeyAlgoRSA {
			preferred = append(preferred, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
		} else {
			preferred = append(preferred, keyType)
		}
	}
	return preferred
}

// unreachable words the cause without ports and times, with which a condition would change at each attempt.
func unreachable(server Server, err error) *hosts.Problem {
	var (
		name    *net.DNSError
		refused *ssh.OpenChannelError
		common  *ssh.AlgorithmNegotiationError
		ofJump  *hosts.Problem
	)
	message, remedy := "the connection to %s was lost", "check that the host is on and reachable"
	switch {
	case errors.As(err, &ofJump):
		return ofJump
	case errors.As(err, &name):
		message, remedy = "the name of %s cannot be resolved", "correct the address or the DNS record"
	case isRefusal(err):
		message, remedy = "%s refuses connections", "check the port, that sshd runs, and that no rate limit applies, such as ufw limit"
	case errors.As(err, &refused) && refused.Reason == ssh.Prohibited:
		message, remedy = "sshd forbids the channel to %s", "check AllowTcpForwarding of the jump host, and its PermitOpen"
	case errors.As(err, &common):
		message = "%s has only outdated algorithms, or none that Slipway supports"
		remedy = "update its sshd, or allow curve25519-sha256 and aes256-gcm@openssh.com there"
	case errors.As(err, &refused), errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded),
		errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		message = "%s does not answer"
	}
	return &hosts.Problem{Reason: hostsv1.HostUnreachableReason, Message: fmt.Sprintf(message, server), Remedy: remedy}
}

// refusedOnWindows is WSAECONNREFUSED, which Go does not map to ECONNREFUSED.
const refusedOnWindows = syscall.Errno(10061)
