// SPDX-License-Identifier: Apache-2.0

package commands

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// trialMark is the content of a trial's datagram. It is too short for VXLAN, WireGuard and the probes, which all ignore it.
const trialMark = "slpw"

// trialFilter passes the first packet of each TCP connection and the datagrams with trialMark, so that a busy node cannot overflow the socket.
var trialFilter = []unix.SockFilter{
	{Code: unix.BPF_LDX | unix.BPF_B | unix.BPF_MSH},      // the length of the IP header
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 9}, // the protocol
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.IPPROTO_UDP, Jf: 2},
	{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_IND, K: 8},
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: binary.BigEndian.Uint32([]byte(trialMark)), Jt: 4, Jf: 5},
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.IPPROTO_TCP, Jf: 4},
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_IND, K: 13}, // the flags
	{Code: unix.BPF_ALU | unix.BPF_AND, K: 0x12},           // SYN and ACK
	{Code: unix.BPF_JMP | unix.BPF_JEQ, K: 0x02, Jf: 1},
	{Code: unix.BPF_RET, K: 64},
	{Code: unix.BPF_RET},
}

// tryPorts is one side of a trial of ports; see protocol.PortsListening. A packet socket sees what arrives before any firewall of the
// host does, and also on the ports that the kernel or a program holds.
func tryPorts(text string, in io.Reader, out io.Writer) error {
	own, err := netip.ParseAddr(text)
	if err != nil {
		return err
	}
	packets, err := openPacketSocket()
	if err != nil {
		return fmt.Errorf("open a packet socket: %w", err)
	}
	defer packets.Close()
	fmt.Fprintln(out, protocol.PortsListening)
	go reportArrivals(packets, own, out)
	for lines := bufio.NewScanner(in); lines.Scan(); {
		for target := range strings.FieldsSeq(lines.Text()) {
			network, address, _ := strings.Cut(target, "/")
			go knock(network, address)
		}
		fmt.Fprintln(out, protocol.PortsSent)
	}
	return nil
}

func openPacketSocket() (*os.File, error) {
	ipv4 := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_IP))
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0) // it gets no packet before it has the filter
	if err != nil {
		return nil, err
	}
	err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(trialFilter)), Filter: &trialFilter[0]})
	if err == nil {
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: ipv4})
	}
	if err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), "packets"), nil
}

// reportArrivals prints each port once. It ignores the node's packets to itself, such as the requests of a kubelet to its own API server.
func reportArrivals(packets io.Reader, own netip.Addr, out io.Writer) {
	reported := map[string]bool{}
	for packet := make([]byte, 64); ; {
		size, err := packets.Read(packet)
		if err != nil {
			return
		}
		header := int(packet[0]&0x0f) * 4
		if size < max(header, 20)+4 || netip.AddrFrom4([4]byte(packet[16:])) != own || netip.AddrFrom4([4]byte(packet[12:])) == own {
			continue
		}
		network := map[byte]string{unix.IPPROTO_TCP: "tcp", unix.IPPROTO_UDP: "udp"}[packet[9]]
		if line := fmt.Sprintf("%s/%d", network, binary.BigEndian.Uint16(packet[header+2:])); !reported[line] {
			reported[line] = true
			fmt.Fprintln(out, line)
		}
	}
}

// knock ignores errors, because only the other side sees whether a packet has arrived.
func knock(network, address string) {
	var header []byte
	if to, err := netip.ParseAddrPort(address); err == nil && network == protocol.MirroredUDP {
		// The kernel or a program may hold the port, so this is a raw socket. IPv4 needs no checksum.
		network, address = "ip4:17", to.Addr().String()
		header, _ = binary.Append(nil, binary.BigEndian, []uint16{to.Port(), to.Port(), uint16(8 + len(trialMark)), 0})
	}
	conn, err := net.DialTimeout(network, address, time.Second/2)
	if err != nil {
		return
	}
	if network != "tcp" {
		_, _ = conn.Write(append(header, trialMark...))
	}
	_ = conn.Close()
}
