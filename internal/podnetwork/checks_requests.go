// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/net/dns/dnsmessage"
)

// reachService needs only the connection, because a slow API server is no fault of the network.
func reachService(ctx context.Context, address netip.AddrPort) error {
	_, err := attempt(ctx, func(ctx context.Context) (bool, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address.String())
		if err != nil {
			return false, err
		}
		defer conn.Close()
		// The server would log a connection without a handshake. No data follows.
		_ = tls.Client(conn, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(ctx)
		return true, nil
	})
	return err
}

// resolver asks the cluster's DNS for the Service kubernetes.
type resolver struct {
	server netip.AddrPort
	api    netip.Addr
	name   string // empty until it has been resolved; any answer counts until then
}

func (r *resolver) check(ctx context.Context) error {
	name, kind := r.name, dnsmessage.TypeA
	if r.api.Is6() {
		kind = dnsmessage.TypeAAAA
	}
	if name == "" { // the reverse name shows the cluster's domain
		answers, _ := r.ask(ctx, reverseName(r.api), dnsmessage.TypePTR)
		for _, answer := range answers {
			if pointer, ok := answer.Body.(*dnsmessage.PTRResource); ok {
				name = pointer.PTR.String()
			}
		}
	}
	name = cmp.Or(name, "kubernetes.default.svc.cluster.local.")
	switch answers, err := r.ask(ctx, name, kind); {
	case err != nil:
		return err
	case len(answers) > 0:
		r.name = name
	case r.name != "":
		return fmt.Errorf("no longer resolves %s", name[:len(name)-1])
	}
	return nil
}

func (r *resolver) ask(ctx context.Context, name string, kind dnsmessage.Type) ([]dnsmessage.Resource, error) {
	return attempt(ctx, func(ctx context.Context) ([]dnsmessage.Resource, error) {
		encoded, err := dnsmessage.NewName(name)
		if err != nil {
			return nil, err
		}
		message := dnsmessage.Message{
			Header:    dnsmessage.Header{ID: uint16(rand.Uint32()), RecursionDesired: true},
			Questions: []dnsmessage.Question{{Name: encoded, Type: kind, Class: dnsmessage.ClassINET}},
		}
		packet, err := message.Pack()
		if err != nil {
			return nil, err
		}
		conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(r.server)) // a new port passes kube-proxy's rules again
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		if _, err := conn.Write(packet); err != nil {
			return nil, err
		}
		packet = make([]byte, 512)
		size, err := conn.Read(packet)
		if err == nil {
			err = message.Unpack(packet[:size])
		}
		return message.Answers, err
	})
}

func reverseName(address netip.Addr) (name string) {
	for _, b := range slices.Backward(address.AsSlice()) {
		if address.Is4() {
			name += fmt.Sprintf("%d.", b)
		} else {
			name += fmt.Sprintf("%x.%x.", b&15, b>>4)
		}
	}
	if address.Is4() {
		return name + "in-addr.arpa."
	}
	return name + "ip6.arpa."
}
