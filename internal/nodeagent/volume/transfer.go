// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

const connectTimeout = 10 * time.Second

// tlsConfig accepts only a peer with the key of this pass. It checks no times, so the clocks need not agree.
func (s *session) tlsConfig() (*tls.Config, error) {
	if len(s.Seed) != ed25519.SeedSize {
		return nil, errors.New("the job has no key")
	}
	key := ed25519.NewKeyFromSeed(s.Seed)
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true, InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			if peer, ok := state.PeerCertificates[0].PublicKey.(ed25519.PublicKey); !ok || !peer.Equal(key.Public()) {
				return errors.New("another program answers there")
			}
			return nil
		},
	}, err
}

func (s *session) send(ctx context.Context) error {
	config, err := s.tlsConfig()
	if err != nil {
		return err
	}
	peer, err := (&tls.Dialer{NetDialer: &net.Dialer{Timeout: connectTimeout}, Config: config}).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return fmt.Errorf("%w; allow the TCP ports %d to %d between the machines", err, protocol.FirstVolumePort, protocol.LastVolumePort)
	}
	defer peer.Close()
	defer context.AfterFunc(ctx, func() { _ = peer.Close() })()
	return treecopy.Send(peer, s.Folders[0], s.Last, &s.progress)
}

func (s *session) receive(ctx context.Context) error {
	return s.fill(ctx, func(work string) error {
		peer, err := s.accept(ctx)
		if err != nil {
			return err
		}
		defer peer.Close()
		defer context.AfterFunc(ctx, func() { _ = peer.Close() })()
		return treecopy.Receive(peer, work)
	})
}

// accept closes the port as soon as the sender has connected.
func (s *session) accept(ctx context.Context) (net.Conn, error) {
	config, err := s.tlsConfig()
	if err != nil {
		return nil, err
	}
	var listener net.Listener
	port := protocol.FirstVolumePort
	for ; ; port++ {
		if listener, err = net.Listen("tcp", net.JoinHostPort(s.Address, strconv.Itoa(port))); err == nil {
			break
		} else if port == protocol.LastVolumePort {
			return nil, fmt.Errorf("no port from %d on is free: %w", protocol.FirstVolumePort, err)
		}
	}
	defer listener.Close()
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	if err := s.report(ctx, protocol.VolumeReport{Port: port}); err != nil {
		return nil, err
	}
	for {
		connection, err := listener.Accept()
		if err != nil {
			return nil, err
		}
		peer := tls.Server(connection, config)
		if cmp.Or(peer.SetDeadline(time.Now().Add(connectTimeout/2)), peer.HandshakeContext(ctx), peer.SetDeadline(time.Time{})) == nil {
			return peer, nil
		}
		_ = peer.Close()
	}
}
