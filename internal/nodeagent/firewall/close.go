// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"bytes"
	"encoding/binary"
	"net"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// closePorts replaces the table in one transaction if it differs. It only drops, so it opens nothing that a firewall closes.
func closePorts(n *node.Node, f protocol.Firewall) {
	n.Do(func() error {
		conn, table := &nftables.Conn{}, &nftables.Table{Name: "slipway-ports", Family: nftables.TableFamilyINet}
		chain := &nftables.Chain{Table: table, Name: "input", Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookInput,
			Priority: nftables.ChainPriorityFilter}
		wanted, mark := closingRules(f), userdata.AppendString(nil, userdata.TypeComment, "slipway "+f.Digest())
		present, _ := conn.GetRules(table, chain) // a missing table has none
		if len(present) == len(wanted) && (!f.Close || bytes.Equal(present[0].UserData, mark)) {
			return nil
		}
		conn.DelTable(conn.AddTable(table))
		if !f.Close {
			return conn.Flush()
		}
		var nodes []nftables.SetElement
		for _, address := range f.Nodes {
			nodes = append(nodes, nftables.SetElement{Key: address.AsSlice()})
		}
		err := conn.AddSet(&nftables.Set{Table: conn.AddTable(table), Name: "nodes", KeyType: nftables.TypeIPAddr}, nodes)
		conn.AddChain(chain)
		for _, rule := range wanted {
			conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: rule, UserData: mark})
		}
		if err == nil {
			err = conn.Flush()
		}
		return err
	})
}

func closingRules(f protocol.Firewall) (rules [][]expr.Any) {
	if !f.Close {
		return nil
	}
	type match = []expr.Any
	is := func(key expr.MetaKey, data ...byte) match {
		return match{&expr.Meta{Key: key, Register: 1}, &expr.Cmp{Register: 1, Data: data}}
	}
	add := func(verdict expr.VerdictKind, parts ...match) {
		rules = append(rules, append(slices.Concat(parts...), &expr.Verdict{Kind: verdict}))
	}
	source := append(is(expr.MetaKeyNFPROTO, unix.NFPROTO_IPV4), &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 12, Len: 4})
	add(expr.VerdictAccept, is(expr.MetaKeyIIFNAME, 'l', 'o', 0))
	add(expr.VerdictAccept, source, match{&expr.Lookup{SourceRegister: 1, SetName: "nodes"}})
	for _, p := range f.Ports() {
		port := append(is(expr.MetaKeyL4PROTO, map[string]byte{"tcp": unix.IPPROTO_TCP, "udp": unix.IPPROTO_UDP}[p.Protocol]),
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
			&expr.Range{Register: 1, FromData: binary.BigEndian.AppendUint16(nil, p.First), ToData: binary.BigEndian.AppendUint16(nil, p.Last)})
		for _, pods := range f.Pods {
			if p.ForPods {
				mask := &expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: net.CIDRMask(pods.Bits(), 32), Xor: make([]byte, 4)}
				add(expr.VerdictAccept, port, source, match{mask, &expr.Cmp{Register: 1, Data: pods.Addr().AsSlice()}})
			}
		}
		add(expr.VerdictDrop, port, match{&expr.Counter{}})
	}
	return rules
}
