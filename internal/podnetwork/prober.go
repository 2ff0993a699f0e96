// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// probePort is a UDP port on two addresses of each node's pod range. To the network, a probe is a packet between pods.
	probePort = 10283
	// roundsPerTick keeps the answers in a large cluster within the buffer of a socket.
	roundsPerTick = 64
)

// prober exchanges the probes of all paths with the other agents.
type prober struct {
	changed wakeup // signals that a path needs other routes
	// hurry repeats unanswered probes without the pause, while a new node waits for its first answer.
	hurry atomic.Bool

	mu      sync.Mutex
	paths   map[netip.Addr]*path // by the other node's tunnel address
	sockets map[netip.Addr]*net.UDPConn
}

func newProber() *prober {
	return &prober{changed: newWakeup(), paths: map[netip.Addr]*path{}, sockets: map[netip.Addr]*net.UDPConn{}}
}

// usesTunnel returns the choice for a pair. A new pair continues with the route that an earlier run has installed.
func (p *prober) usesTunnel(nodes pair, required, installed bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	way := p.paths[nodes.other.tunnelAddress()]
	if way == nil || way.pair != nodes {
		way = &path{pair: nodes, chosen: way == nil && installed && !required}
		p.paths[nodes.other.tunnelAddress()] = way
	}
	if way.required != required {
		way.required, way.wait = required, 0
	}
	return way.tunneled()
}

// keep forgets all other pairs.
func (p *prober) keep(pairs map[pair]bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.paths, func(_ netip.Addr, way *path) bool { return !pairs[way.pair] })
}

// problems describes the tunnels that are needed and do not answer.
func (p *prober) problems(port int) (problems []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, way := range p.paths {
		if way.tunneled() && way.silent >= roundsToReport {
			problems = append(problems, fmt.Sprintf("node %s does not answer through the tunnel: allow UDP port %d between %s and %s without NAT, "+
				"and check that it runs an agent of v0.2 or later", way.other.Name, port, way.own.Address, way.other.Address))
		}
	}
	return problems
}

// contacts also reports whether this node answers probes.
func (p *prober) contacts(port int) (contacts []contact, listens bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, way := range p.paths {
		contacts = append(contacts, contact{way.other.Name, way.own.Address, way.other.Address, port, way.answers})
	}
	return contacts, len(p.sockets) > 0
}

// listen opens the sockets of this node, which stay until the process ends.
func (p *prober) listen(own tunnelEnd) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, address := range []netip.Addr{own.directAddress(), own.tunnelAddress()} {
		if p.sockets[address] != nil {
			continue
		}
		socket, err := listenForProbes(address)
		if err != nil {
			return err
		}
		p.sockets[address] = socket
		go p.serve(p.sockets[address], address == own.tunnelAddress())
	}
	return nil
}

func listenForProbes(address netip.Addr) (*net.UDPConn, error) {
	// A new IPv6 address is not usable at once.
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_FREEBIND, 1) })
	}}
	socket, err := config.ListenPacket(context.Background(), "udp", netip.AddrPortFrom(address, probePort).String())
	if err != nil {
		return nil, fmt.Errorf("listen for probes: %w", err)
	}
	return socket.(*net.UDPConn), nil
}

func (p *prober) serve(socket *net.UDPConn, throughTunnel bool) {
	packet := make([]byte, 64)
	for {
		size, from, err := socket.ReadFromUDPAddrPort(packet)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil {
			p.receive(packet[:size], from.Addr().Unmap(), throughTunnel)
		}
	}
}

func (p *prober) receive(packet []byte, from netip.Addr, throughTunnel bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !throughTunnel {
		from = from.Prev()
	}
	way := p.paths[from]
	if way == nil {
		return
	}
	if probe, ok := way.decode(packet); ok {
		before, answered := way.tunneled(), way.answers
		way.receive(probe, throughTunnel)
		p.signal(way.tunneled() != before || way.answers != answered)
		if probe&probeAnswer == 0 {
			p.send(way, probeAnswer, throughTunnel)
		}
	}
}

func (p *prober) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(probeTick): // after a stall, a ticker would leave no time for answers
			p.tick()
		}
	}
}

func (p *prober) tick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	rounds := 0
	for _, way := range p.paths {
		before, answered := way.tunneled(), way.answers
		if !answered && p.hurry.Load() {
			way.wait = 0
		}
		if rounds < roundsPerTick && way.tick() {
			rounds++
			// The tunnel is first: an ARP request has the source of the packet that causes it, and the network may drop that of a pod.
			p.send(way, 0, true)
			p.send(way, 0, false)
		}
		p.signal(way.tunneled() != before || way.answers != answered)
	}
}

// send treats an error as the loss of the packet.
func (p *prober) send(way *path, kind probe, throughTunnel bool) {
	from, to := way.own.directAddress(), way.other.directAddress()
	if throughTunnel {
		from, to = way.own.tunnelAddress(), way.other.tunnelAddress()
	}
	if socket := p.sockets[from]; socket != nil && (throughTunnel || !way.required) {
		_ = socket.SetWriteDeadline(time.Now().Add(probeTick))
		_, _ = socket.WriteToUDPAddrPort(way.encode(way.message()|kind), netip.AddrPortFrom(to, probePort))
	}
}

func (p *prober) signal(changed bool) {
	if changed {
		p.changed.send()
	}
}
