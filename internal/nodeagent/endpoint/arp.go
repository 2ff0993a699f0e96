// SPDX-License-Identifier: Apache-2.0

package endpoint

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Offsets in an ARP packet for IPv4 over Ethernet (RFC 826).
const (
	senderMAC, senderIP, targetMAC, targetIP, packetSize = 8, 14, 18, 24, 28
)

var (
	requestHeader = []byte{0, 1, 8, 0, 6, 4, 0, 1}
	// signature begins the target MAC address of an agent's probe, and the state follows. Receivers ignore this field in requests.
	signature = []byte{2, 's', 'l', 'w', 1}
)

// probe asks for the address with the sender 0.0.0.0, which changes no neighbor's cache (RFC 5227).
func probe(m message, address netip.Addr) []byte {
	return slices.Concat(requestHeader, m.from[:], make([]byte, 4), signature, []byte{byte(m.state)}, address.AsSlice())
}

// announcement is a gratuitous ARP request.
func announcement(from mac, address netip.Addr) []byte {
	return slices.Concat(requestHeader, from[:], address.AsSlice(), make([]byte, 6), address.AsSlice())
}

// parse returns the message in a packet, if it is about the address.
func parse(packet []byte, address netip.Addr) (message, bool) {
	if len(packet) < packetSize || !bytes.HasPrefix(packet, requestHeader[:7]) {
		return message{}, false
	}
	m := message{from: mac(packet[senderMAC:senderIP])}
	if bytes.Equal(packet[senderIP:targetMAC], address.AsSlice()) {
		return m, true
	}
	m.state = state(packet[targetIP-1])
	return m, bytes.Equal(packet[targetIP:packetSize], address.AsSlice()) && bytes.HasPrefix(packet[targetMAC:], signature) &&
		m.state >= waiting && m.state <= released
}

// wire sends and receives ARP packets about one address on one interface.
type wire struct {
	fd      int
	uplink  uplink
	address netip.Addr
}

// protocolARP is in network byte order.
var protocolARP = binary.NativeEndian.Uint16([]byte{8, 6})

func openWire(u uplink, address netip.Addr) (*wire, error) {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open a socket for ARP: %w", err)
	}
	// Without the filter, the other ARP traffic of a large network could fill the socket's buffer.
	value := binary.BigEndian.Uint32(address.AsSlice())
	const load, equal = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: load, K: senderIP}, {Code: equal, K: value, Jt: 2},
		{Code: load, K: targetIP}, {Code: equal, K: value, Jf: 1},
		{Code: unix.BPF_RET, K: packetSize}, {Code: unix.BPF_RET},
	}
	err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
	if err == nil {
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: protocolARP, Ifindex: u.index})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen for ARP on %s: %w", u.name, err), unix.Close(fd))
	}
	return &wire{fd, u, address}, nil
}

func (w *wire) close() { _ = unix.Close(w.fd) }

func (w *wire) send(s state) error { return w.broadcast(probe(message{w.uplink.mac, s}, w.address)) }

func (w *wire) announce() error { return w.broadcast(announcement(w.uplink.mac, w.address)) }

func (w *wire) broadcast(packet []byte) error {
	everyone := &unix.SockaddrLinklayer{Protocol: protocolARP, Ifindex: w.uplink.index, Halen: 6, Addr: [8]byte{255, 255, 255, 255, 255, 255}}
	if err := unix.Sendto(w.fd, packet, 0, everyone); err != nil {
		return fmt.Errorf("send ARP on %s: %w", w.uplink.name, err)
	}
	return nil
}

// listen passes on the messages of other machines until the time is over or hear returns true. It empties the socket first in either
// case, so that no decision ignores an answer that has arrived.
func (w *wire) listen(limit time.Duration, hear func(message) bool) error {
	deadline, done := time.Now().Add(limit), false
	packet := make([]byte, packetSize)
	for {
		left := time.Until(deadline)
		n, err := unix.Read(w.fd, packet)
		switch {
		case err == nil:
			if m, ok := parse(packet[:n], w.address); ok && m.from != w.uplink.mac && hear(m) {
				done = true
			}
			if left < -time.Second { // a flood
				return nil
			}
		case !errors.Is(err, unix.EAGAIN):
			return fmt.Errorf("receive ARP on %s: %w", w.uplink.name, err)
		case done || left <= 0:
			return nil
		default:
			// After an error, such as a signal, the loop reads again.
			_, _ = unix.Poll([]unix.PollFd{{Fd: int32(w.fd), Events: unix.POLLIN}}, int(left.Milliseconds())+1)
		}
	}
}
