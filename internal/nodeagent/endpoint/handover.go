// SPDX-License-Identifier: Apache-2.0

package endpoint

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log"
	"net"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Limits of the phases of a handover. A client repeats a dropped SYN after a second, so the usual handover must be shorter than that.
const (
	successorLimit = 5 * time.Second
	// shortRequest is the time for a request to end. Connections that are older are kept ones, which get a GOAWAY.
	shortRequest  = 500 * time.Millisecond
	listenerLimit = 2 * time.Second
	// blockBudget is for all phases in which SYNs are dropped. The successor needs the rest of the second: all clients with watches
	// connect to it at once, which delays its first answers. Requests on kept connections get what the first phases leave, but at least minGrace.
	blockBudget = 450 * time.Millisecond
	minGrace    = 200 * time.Millisecond
	// handoverLifetime covers the phases, and limits the outage if the handover is killed.
	handoverLifetime = 5 * time.Second
)

var handoverTable = &nftables.Table{Name: "slipway-handover", Family: nftables.TableFamilyIPv4}

// Handover calls terminate, which begins the graceful shutdown of the API server. If this host has the address, it delays new connections
// meanwhile, waits for the others to end, and passes the address on. The agent must have ended, and kept the address.
func Handover(c Config, terminate func() error) error {
	list, err := addresses()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(list, c.isVirtual) {
		return errors.Join(terminate(), Unblock())
	}
	u, err := c.findUplink()
	if err != nil {
		return err
	}
	w, err := openWire(u, c.Address)
	if err != nil {
		return err
	}
	defer w.close()
	err = c.drain(w, terminate)
	return errors.Join(err, c.release(w), Unblock())
}

func (c Config) drain(w *wire, terminate func() error) error {
	if err := c.ensure(w.uplink, lifetime, lifetime); err != nil {
		return err
	}
	found := false
	if err := w.listen(successorLimit, func(m message) bool { found = found || m.state == candidate; return found }); err != nil {
		return err
	}
	if !found {
		log.Printf("no other control plane is ready to take %s", c.Address)
	}
	kept := c.connections()
	time.Sleep(shortRequest)
	if err := c.ensure(w.uplink, handoverLifetime, 2*lifetime); err != nil {
		return err
	}
	blocked := time.Now()
	if err := c.block(); err != nil {
		log.Printf("new connections may fail for a moment: %v", err)
	}
	// A server that shuts down refuses the request of a connection that it has already accepted.
	await(shortRequest, func() bool {
		return !slices.ContainsFunc(c.connections(), func(client string) bool { return !slices.Contains(kept, client) })
	})
	if err := terminate(); err != nil {
		return err
	}
	terminated := time.Since(blocked)
	await(listenerLimit, func() bool {
		return !slices.ContainsFunc(c.sockets(), func(s *netlink.Socket) bool { return s.State == netlink.TCP_LISTEN })
	})
	closed := time.Since(blocked)
	await(max(minGrace, blockBudget-closed), func() bool { return len(c.connections()) == 0 })
	// Watches remain. Without a reset, their clients would notice the move only at their next ping. Not every kernel can do this.
	for _, s := range c.sockets() {
		if s.State == netlink.TCP_ESTABLISHED {
			_ = netlink.SocketDestroy(&net.TCPAddr{IP: s.ID.Source, Port: int(s.ID.SourcePort)}, client(s))
		}
	}
	log.Printf("delayed new connections for %d ms; the API server got its signal after %d ms, and closed its port after %d ms",
		time.Since(blocked).Milliseconds(), terminated.Milliseconds(), closed.Milliseconds())
	return nil
}

func await(limit time.Duration, done func() bool) {
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
		if done() {
			return
		}
	}
}

// sockets returns the API server's listener and its connections on the address. A listener for all addresses is an IPv6 socket.
func (c Config) sockets() []*netlink.Socket {
	var all []*netlink.Socket
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		list, _ := netlink.SocketDiagTCP(family) // a kernel may lack a family
		all = append(all, list...)
	}
	return slices.DeleteFunc(all, func(s *netlink.Socket) bool {
		return s.ID.SourcePort != c.Port || s.State != netlink.TCP_LISTEN && !s.ID.Source.Equal(c.Address.AsSlice())
	})
}

// connections returns the clients that may wait for an answer.
func (c Config) connections() []string {
	var clients []string
	for _, s := range c.sockets() {
		if s.State == netlink.TCP_ESTABLISHED || s.State == netlink.TCP_SYN_RECV || s.State == netlink.TCP_FIN_WAIT1 {
			clients = append(clients, client(s).String())
		}
	}
	return clients
}

func client(s *netlink.Socket) *net.TCPAddr {
	return &net.TCPAddr{IP: s.ID.Destination, Port: int(s.ID.DestinationPort)}
}

// block drops the first packet of new connections to the endpoint. The client sends it again, and then reaches the successor.
func (c Config) block() error {
	conn, err := nftables.New()
	if err != nil {
		return err
	}
	const syn, ack = 0x02, 0x10
	conn.AddTable(handoverTable)
	chain := conn.AddChain(&nftables.Chain{
		Name: "input", Table: handoverTable, Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookInput, Priority: nftables.ChainPriorityRaw,
	})
	conn.AddRule(&nftables.Rule{Table: handoverTable, Chain: chain, Exprs: []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 16, Len: 4},
		&expr.Cmp{Register: 1, Data: c.Address.AsSlice()},
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Cmp{Register: 1, Data: binary.BigEndian.AppendUint16(nil, c.Port)},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 13, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{syn | ack}, Xor: []byte{0}},
		&expr.Cmp{Register: 1, Data: []byte{syn}},
		&expr.Verdict{Kind: expr.VerdictDrop},
	}})
	return conn.Flush()
}

// Unblock removes the table of a handover, if there is one.
func Unblock() error {
	conn, err := nftables.New()
	if err != nil {
		return err
	}
	if table, _ := conn.ListTableOfFamily(handoverTable.Name, handoverTable.Family); table == nil {
		return nil
	}
	conn.DelTable(handoverTable)
	if err := conn.Flush(); err != nil {
		return fmt.Errorf("delete the nftables table %s: %w", handoverTable.Name, err)
	}
	return nil
}
