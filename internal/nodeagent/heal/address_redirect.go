// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"cmp"
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// ownPriority exempts the agent's connections from the rules: after a swap, one member's real address is another's listed one.
// A mark could mean something to other rule sets.
const ownPriority = 5

var unredirected = &net.Dialer{Timeout: peerTimeout, Control: func(_, _ string, conn syscall.RawConn) error {
	var err error
	failed := conn.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_PRIORITY, ownPriority) })
	return cmp.Or(failed, err)
}}

// redirectPeers replaces the rules that lead this host's connections from listed to real addresses, in one transaction. They leave from
// the node's address, because etcd compares that with the certificate.
func redirectPeers(from netip.Addr, redirects map[netip.AddrPort]netip.AddrPort) error {
	conn, table := &nftables.Conn{}, &nftables.Table{Name: "slipway-address", Family: nftables.TableFamilyIPv4}
	conn.DelTable(conn.AddTable(table))
	if len(redirects) == 0 {
		return conn.Flush()
	}
	conn.AddTable(table)
	chain := func(name string, hook *nftables.ChainHook, priority *nftables.ChainPriority) *nftables.Chain {
		return conn.AddChain(&nftables.Chain{Table: table, Name: name, Type: nftables.ChainTypeNAT, Hooknum: hook, Priority: priority})
	}
	destination := chain("destination", nftables.ChainHookOutput, nftables.ChainPriorityNATDest)
	source := chain("source", nftables.ChainHookPostrouting, nftables.ChainPriorityNATSource)
	for listed, actual := range redirects {
		conn.AddRule(&nftables.Rule{Table: table, Chain: destination, Exprs: slices.Concat(goesTo(listed), []expr.Any{
			&expr.Meta{Key: expr.MetaKeyPRIORITY, Register: 1},
			&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binary.NativeEndian.AppendUint32(nil, ownPriority)},
			&expr.Immediate{Register: 1, Data: actual.Addr().AsSlice()},
			&expr.Immediate{Register: 2, Data: binary.BigEndian.AppendUint16(nil, actual.Port())},
			&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1, RegProtoMin: 2},
		})})
		conn.AddRule(&nftables.Rule{Table: table, Chain: source, Exprs: slices.Concat(goesTo(actual), []expr.Any{
			&expr.Ct{Register: 1, Key: expr.CtKeyDST}, // only the redirected connections, and none of a Pod
			&expr.Cmp{Register: 1, Data: listed.Addr().AsSlice()},
			&expr.Immediate{Register: 1, Data: from.AsSlice()},
			&expr.NAT{Type: expr.NATTypeSourceNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1},
		})})
	}
	return conn.Flush()
}

func goesTo(address netip.AddrPort) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 16, Len: 4}, &expr.Cmp{Register: 1, Data: address.Addr().AsSlice()},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Cmp{Register: 1, Data: binary.BigEndian.AppendUint16(nil, address.Port())},
	}
}
