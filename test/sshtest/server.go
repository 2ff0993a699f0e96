// SPDX-License-Identifier: Apache-2.0

// Package sshtest has an SSH server for tests. It listens on the loopback interface, and runs commands as the test's user.
package sshtest

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"
)

// Options describe a server. The zero value has a new host key and a new key for all users, and its sudo asks for nothing.
type Options struct {
	HostKeys []ssh.Signer
	// UserKey is the only key with which users can log in.
	UserKey *Key
	// Shell is the login shell, and Noise the text of its start-up files on both outputs.
	Shell, Noise string
	// SudoError is the message with which sudo fails. Without one, the command runs without sudo: the real one is never called.
	SudoError string
	// Env is the environment of commands, besides PATH, SSH_CONNECTION and a temporary SLIPWAY_ROOT, which it may replace.
	Env []string
	// NoForwarding refuses to be a jump host. Else the server forwards to the loopback interface.
	NoForwarding bool
	// MaxSessions limits the open sessions of a connection; nil for no limit.
	MaxSessions *int32
}

// Key is a key pair.
type Key struct {
	ssh.Signer
	// Private has the format of OpenSSH without a passphrase, and Public that of authorized_keys.
	Private, Public string
}

// NewKey returns a new Ed25519 key.
func NewKey(t testing.TB) *Key {
	t.Helper()
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return KeyOf(t, private)
}

// KeyOf returns the forms of a private key.
func KeyOf(t testing.TB, private crypto.PrivateKey) *Key {
	t.Helper()
	signer, err := ssh.NewSignerFromKey(private)
	block, marshalErr := ssh.MarshalPrivateKey(private, "")
	if err := errors.Join(err, marshalErr); err != nil {
		t.Fatal(err)
	}
	return &Key{Signer: signer, Private: string(pem.EncodeToMemory(block)), Public: authorized(signer)}
}

func authorized(signer ssh.Signer) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
}

// Server runs until the test ends.
type Server struct {
	Options
	Address string
	Port    int32
	// HostKey is the first of HostKeys in the format of authorized_keys.
	HostKey string
	// Logins counts the successful logins, and Open the connections that the server has now.
	Logins, Open atomic.Int32

	listener net.Listener
	mu       sync.Mutex
	conns    []*conn
	silent   bool
	commands []string
}

// Start starts a server.
func Start(t testing.TB, options Options) *Server {
	t.Helper()
	if len(options.HostKeys) == 0 {
		options.HostKeys = []ssh.Signer{NewKey(t).Signer}
	}
	if options.UserKey == nil {
		options.UserKey = NewKey(t)
	}
	options.Env = append([]string{"PATH=/usr/bin:/bin", "SSH_CONNECTION=127.0.0.1 50000 127.0.0.1 22", "SLIPWAY_ROOT=" + t.TempDir()}, options.Env...)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{
		Options: options, Address: "127.0.0.1", Port: int32(listener.Addr().(*net.TCPAddr).Port), HostKey: authorized(options.HostKeys[0]), listener: listener,
	}
	config := &ssh.ServerConfig{PublicKeyCallback: func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		if !bytes.Equal(key.Marshal(), s.UserKey.PublicKey().Marshal()) {
			return nil, errors.New("unknown key")
		}
		return &ssh.Permissions{}, nil
	}}
	for _, key := range options.HostKeys {
		config.AddHostKey(key)
	}
	go s.accept(config)
	t.Cleanup(s.Close)
	return s
}

func (s *Server) accept(config *ssh.ServerConfig) {
	for {
		accepted, err := s.listener.Accept()
		if err != nil {
			return
		}
		c := &conn{Conn: accepted}
		s.mu.Lock()
		c.silent.Store(s.silent)
		s.conns = append(s.conns, c)
		s.mu.Unlock()
		go s.serve(c, config)
	}
}

// Commands returns the command lines that clients have sent.
func (s *Server) Commands() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]string(nil), s.commands...)
}

// Close closes all connections, and refuses new ones.
func (s *Server) Close() {
	_ = s.listener.Close()
	s.Drop()
}

// Drop closes all connections.
func (s *Server) Drop() { s.each(false, func(c *conn) { _ = c.Close() }) }

// Silence makes the server send nothing on old and new connections, until Drop or Reboot.
func (s *Server) Silence() { s.each(true, func(c *conn) { c.silent.Store(true) }) }

// Reboot forgets all connections. Clients learn that only when they send something.
func (s *Server) Reboot() { s.each(false, func(c *conn) { c.forgotten.Store(true) }) }

func (s *Server) each(silent bool, do func(*conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silent = silent
	for _, c := range s.conns {
		do(c)
	}
}

// conn is a connection with faults.
type conn struct {
	net.Conn
	silent, forgotten atomic.Bool
}

func (c *conn) Read(data []byte) (int, error) {
	count, err := c.Conn.Read(data)
	if c.forgotten.Load() {
		return 0, errors.Join(net.ErrClosed, c.Close())
	}
	return count, err
}

func (c *conn) Write(data []byte) (int, error) {
	if c.silent.Load() || c.forgotten.Load() {
		return len(data), nil
	}
	return c.Conn.Write(data)
}
