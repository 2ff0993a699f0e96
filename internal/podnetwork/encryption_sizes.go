// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"
)

// sizeAddress is always routed through WireGuard, with the whole MTU of the device. host-local gives it to no Pod.
func (e tunnelEnd) sizeAddress() netip.Addr { return lastAddress(e.Pods) }

// smallerSizes fit the usual networks. They are multiples of 16, because WireGuard pads packets to those, up to the MTU of its device.
var smallerSizes = []int{1440, 1424, 1376, 1328, 1280, 1216, 1024, 576}

// sizeLimit is the largest packet that two devices allow.
func sizeLimit(own, other int) int {
	if other >= own || other < 576 {
		return own
	}
	return other &^ 15
}

// sizePath finds the largest packet that arrives at another node, without the help of ICMP. It keeps the rounds of a path.
type sizePath struct {
	pair
	key         wireGuardKey // a new one is tried at once
	limit, size int
	used        bool // by Pods

	asked, heard    bool
	largest         int // answered in the current round
	smaller, silent int // consecutive rounds with only smaller answers, and with none
	wait            int
}

func (p *sizePath) answers() bool { return p.heard && p.silent < roundsToReport }

// tick returns the sizes of the probes to send.
func (p *sizePath) tick() (sizes []int) {
	if p.asked {
		p.endRound()
	}
	p.wait--
	p.asked = p.wait < 0
	if !p.asked {
		return nil
	}
	sizes = []int{p.limit}
	for _, size := range smallerSizes {
		if inDoubt := !p.heard || p.size < p.limit || p.smaller+p.silent > 0; inDoubt && size < p.limit {
			sizes = append(sizes, size)
		}
	}
	return sizes
}

// endRound believes an answer at once, and a loss only after several rounds.
func (p *sizePath) endRound() {
	largest := min(p.largest, p.limit)
	p.largest, p.wait = 0, idleTicks
	if largest == 0 {
		p.silent++
		if p.silent < roundsToReport {
			p.wait = 0
		}
		return
	}
	p.heard, p.silent = true, 0
	p.smaller++
	if largest >= p.size || p.smaller >= roundsToReport {
		p.size, p.smaller = largest, 0
	} else {
		p.wait = 0
	}
}

// sizeProber exchanges the probes of all sizePaths. Its first ones also start the sessions, for which the others would wait 15 seconds after a reboot.
type sizeProber struct {
	changed func()

	mu     sync.Mutex
	link   int
	paths  map[netip.Addr]*sizePath // by the other node's sizeAddress
	own    netip.Addr
	socket *net.UDPConn
}

// follow sets the paths. installed has the MTUs of routes, with which a new path continues.
func (p *sizeProber) follow(plan encryptionPlan, link, mtu int, installed map[netip.Prefix]int) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.paths
	if p.link != link {
		before = nil
	}
	p.link, p.paths = link, map[netip.Addr]*sizePath{}
	for _, peer := range plan.Peers {
		nodes, limit := pair{plan.Own, peer.tunnelEnd}, sizeLimit(mtu, peer.MTU)
		way := before[peer.sizeAddress()]
		if way == nil || way.pair != nodes || way.limit != limit || way.key != peer.Key {
			way = &sizePath{pair: nodes, key: peer.Key, limit: limit, size: limit}
			if size := installed[peer.Pods]; size > 0 {
				way.size = min(size, limit)
			}
		}
		p.paths[peer.sizeAddress()], way.used = way, peer.Used
	}
	if p.own == plan.Own.sizeAddress() {
		return nil
	}
	socket, err := listenForProbes(plan.Own.sizeAddress())
	if err != nil {
		return err
	}
	if p.socket != nil {
		_ = p.socket.Close()
	}
	p.own, p.socket = plan.Own.sizeAddress(), socket
	go p.serve(socket)
	return nil
}

func (p *sizeProber) size(peer plannedPeer) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if way := p.paths[peer.sizeAddress()]; way != nil {
		return way.size
	}
	return 0
}

// unanswered describes the nodes that stay silent, and reports whether all have answered.
func (p *sizeProber) unanswered() (problems []string, all bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all = true
	for _, way := range p.paths {
		all = all && way.answers()
		if way.silent >= roundsToReport {
			problems = append(problems, fmt.Sprintf("node %s does not answer through WireGuard: allow UDP port %d between %s and %s",
				way.other.Name, wireGuardPort, way.own.Address, way.other.Address))
		}
	}
	return problems, all
}

func (p *sizeProber) contacts() (contacts []contact) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, way := range p.paths {
		if way.used {
			contacts = append(contacts, contact{way.other.Name, way.own.Address, way.other.Address, wireGuardPort, way.answers()})
		}
	}
	return contacts
}

func (p *sizeProber) serve(socket *net.UDPConn) {
	for packet := make([]byte, 1<<16); ; {
		length, from, err := socket.ReadFromUDPAddrPort(packet)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil {
			p.receive(packet[:length], from.Addr().Unmap())
		}
	}
}

// receive answers a probe with a small packet that has its size, so each direction is measured alone.
func (p *sizeProber) receive(packet []byte, from netip.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	way := p.paths[from]
	if way == nil {
		return
	}
	head := way.encode(probeAnswer)
	switch message, ok := way.decode(packet); {
	case !ok || len(packet) < len(head)+2:
	case message&probeAnswer != 0:
		way.largest = max(way.largest, int(binary.BigEndian.Uint16(packet[len(head):])))
		if way.silent > 0 {
			way.wait = 0
		}
	default:
		p.send(way, binary.BigEndian.AppendUint16(head, uint16(len(packet)+packetHeaders(from))))
		if way.silent > 0 {
			way.wait = 0 // the other agent has just started
		}
	}
}

func (p *sizeProber) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(probeTick):
			p.tick()
		}
	}
}

func (p *sizeProber) tick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	probes := 0
	for _, way := range p.paths {
		if probes >= roundsPerTick {
			return
		}
		size, answers, silent := way.size, way.answers(), way.silent >= roundsToReport
		for _, size := range way.tick() {
			packet := make([]byte, size-packetHeaders(p.own))
			copy(packet, way.encode(0))
			p.send(way, packet)
			probes++
		}
		if size != way.size || answers != way.answers() || silent != (way.silent >= roundsToReport) {
			p.changed()
		}
	}
}

// send treats an error as the loss of the packet.
func (p *sizeProber) send(way *sizePath, packet []byte) {
	if p.socket != nil {
		_ = p.socket.SetWriteDeadline(time.Now().Add(probeTick))
		_, _ = p.socket.WriteToUDPAddrPort(packet, netip.AddrPortFrom(way.other.sizeAddress(), probePort))
	}
}
