// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The protocol of netfilter's queues, from linux/netfilter/nfnetlink_queue.h.
const (
	queuePacket, queueVerdict, queueConfig = unix.NFNL_SUBSYS_QUEUE << 8, queuePacket + 1, queuePacket + 2
	attributeCommand, attributeParameters  = 1, 2 // of queueConfig
	attributeVerdict                       = 2    // of queueVerdict
	commandBind, copyMetadata              = 1, 1
	verdictDrop, verdictAccept             = 0, 1
	// queueHeaderSize is that of the header after netlink's; queueLength is the kernel's default.
	queueHeaderSize, queueLength = 4, 1024
)

// delayLine delays and drops the packets between this machine's own programs and one TCP endpoint. The kernel keeps them in a queue of
// netfilter until this process releases them, which also works in kernels without netem. It requires root and iptables.
type delayLine struct {
	socket *os.File
	number uint16
	// rules are the added rules of iptables.
	rules            [][]string
	packets, dropped atomic.Int64
}

type heldPacket struct {
	id  uint32
	due time.Time
}

// startDelayLine adds half of the round trip, and the probability of a loss, to each direction.
func startDelayLine(ctx context.Context, endpoint netip.AddrPort, roundTrip time.Duration, loss float64) (*delayLine, error) {
	socket, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.NETLINK_NETFILTER)
	if err != nil {
		return nil, fmt.Errorf("open a socket of netfilter: %w", err)
	}
	line := &delayLine{socket: os.NewFile(uintptr(socket), "netfilter"), number: uint16(os.Getpid())}
	err = errors.Join(unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 1<<22),
		line.send(queueConfig, attributeCommand, commandBind, 0, 0, 0), line.send(queueConfig, attributeParameters, 0, 0, 0, 0, copyMetadata))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open a queue of netfilter, which requires root: %w", err), line.stop())
	}
	held := make(chan heldPacket, queueLength)
	go line.receive(held, roundTrip/2)
	go line.release(held, loss)
	address, port := endpoint.Addr().String(), strconv.Itoa(int(endpoint.Port()))
	for _, match := range [][]string{{"OUTPUT", "-d", address, "-p", "tcp", "--dport", port}, {"INPUT", "-s", address, "-p", "tcp", "--sport", port}} {
		// With --queue-bypass, the rules of a killed process have no effect.
		rule := append(match, "-j", "NFQUEUE", "--queue-num", strconv.Itoa(int(line.number)), "--queue-bypass")
		if err := iptables(ctx, "--insert", rule); err != nil {
			return nil, errors.Join(err, line.stop())
		}
		line.rules = append(line.rules, rule)
	}
	return line, nil
}

func (l *delayLine) stop() error {
	var errs []error
	for _, rule := range l.rules {
		errs = append(errs, iptables(context.Background(), "--delete", rule))
	}
	return errors.Join(append(errs, l.socket.Close())...)
}

// receive runs until the socket is closed.
func (l *delayLine) receive(held chan<- heldPacket, delay time.Duration) {
	defer close(held)
	buffer := make([]byte, 1<<16)
	for {
		size, err := l.socket.Read(buffer)
		if err != nil {
			return
		}
		messages, _ := syscall.ParseNetlinkMessage(buffer[:size]) // the kernel wrote them
		for _, message := range messages {
			if message.Header.Type == queuePacket { // its first attribute begins with the ID
				held <- heldPacket{binary.BigEndian.Uint32(message.Data[queueHeaderSize+unix.SizeofNlAttr:]), time.Now().Add(delay)}
			}
		}
	}
}

func (l *delayLine) release(held <-chan heldPacket, loss float64) {
	random := rand.New(rand.NewPCG(1, 1))
	for packet := range held {
		time.Sleep(time.Until(packet.due))
		l.packets.Add(1)
		verdict := byte(verdictAccept)
		if random.Float64() < loss {
			verdict = verdictDrop
			l.dropped.Add(1)
		}
		_ = l.send(queueVerdict, attributeVerdict, binary.BigEndian.AppendUint32([]byte{0, 0, 0, verdict}, packet.id)...) // it fails after stop
	}
}

// send sends a message with one attribute.
func (l *delayLine) send(kind, attribute uint16, value ...byte) error {
	host, attributeSize := binary.NativeEndian, unix.SizeofNlAttr+len(value)
	message := make([]byte, unix.SizeofNlMsghdr+queueHeaderSize+(attributeSize+3)&^3)
	host.PutUint32(message, uint32(len(message)))
	host.PutUint16(message[4:], kind)
	host.PutUint16(message[6:], unix.NLM_F_REQUEST)
	binary.BigEndian.PutUint16(message[unix.SizeofNlMsghdr+2:], l.number)
	copy(message[unix.SizeofNlMsghdr+queueHeaderSize:], append(host.AppendUint16(host.AppendUint16(nil, uint16(attributeSize)), attribute), value...))
	_, err := l.socket.Write(message)
	return err
}

func iptables(ctx context.Context, command string, rule []string) error {
	arguments := slices.Concat([]string{"--wait", "--table", "mangle", command}, rule)
	if output, err := exec.CommandContext(ctx, "iptables", arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("run iptables %v: %w: %s", arguments, err, output)
	}
	return nil
}
