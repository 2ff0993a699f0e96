// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"golang.org/x/sys/unix"
)

const tunnelTable, nodesSet = "slipway-tunnel", "nodes"

type chainWithRules struct {
	*nftables.Chain
	rules [][]expr.Any
}

// tunnelChains admit only the tunnel packets of nodes. A packet of any other sender could claim the address of any pod.
func tunnelChains(table *nftables.Table, own tunnelEnd, port int) []chainWithRules {
	type match = []expr.Any
	source := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 12, Len: 4}
	if own.Address.Is6() {
		source.Offset, source.Len = 8, 16
	}
	destination := &expr.Payload{DestRegister: 1, Base: source.Base, Offset: source.Offset + source.Len, Len: source.Len}
	equals := func(data []byte) expr.Any { return &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: data} }
	isNode := func(is bool) expr.Any { return &expr.Lookup{SourceRegister: 1, SetName: nodesSet, Invert: !is} }
	drop := func(condition ...expr.Any) match {
		return slices.Concat(match{
			&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, equals([]byte{unix.IPPROTO_UDP}),
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}, equals(binary.BigEndian.AppendUint16(nil, uint16(port))),
		}, condition, match{&expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop}})
	}
	filter := func(name string, hook *nftables.ChainHook) *nftables.Chain {
		return &nftables.Chain{Table: table, Name: name, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: nftables.ChainPriorityFilter}
	}
	nat := filter("postrouting", nftables.ChainHookPostrouting)
	nat.Type, nat.Priority = nftables.ChainTypeNAT, nftables.ChainPriorityNATSource
	return []chainWithRules{
		{filter("input", nftables.ChainHookInput), []match{
			drop(source, isNode(false)), drop(destination, isNode(false)),
			drop(&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1}, equals([]byte("veth"))), // the prefix of the interfaces to pods
		}},
		// Masquerading would give the packet of a pod the address of this node.
		{filter("forward", nftables.ChainHookForward), []match{drop(destination, isNode(true))}},
		// The answer to any source but a pod would not return through the tunnel.
		{nat, []match{{
			&expr.Meta{Key: expr.MetaKeyOIFNAME, Register: 1}, equals([]byte(deviceName(own.Address.Is6()) + "\x00")),
			source, &expr.Range{Op: expr.CmpOpNeq, Register: 1, FromData: own.Pods.Addr().AsSlice(), ToData: lastAddress(own.Pods).AsSlice()},
			&expr.Masq{FullyRandom: true},
		}}},
	}
}

func ensureTunnelFilter(own tunnelEnd, others []tunnelEnd, port int) error {
	v6, addresses := own.Address.Is6(), []netip.Prefix{single(own.Address)}
	for _, other := range others {
		addresses = append(addresses, single(other.Address))
	}
	table := &nftables.Table{Name: tunnelTable, Family: family(v6)}
	// The last number is the version of the rules.
	comment := fmt.Sprintf("slipway: tunnel of %s on port %d, 1", own.Pods, port)
	return ensureTable(table, tunnelChains(table, own, port), comment, nodesSet, mergedRanges(addresses, v6))
}

// ensureTable replaces a table with one set in one transaction if it differs. The comment identifies its rules.
func ensureTable(table *nftables.Table, chains []chainWithRules, comment, set string, ranges []addressRange) error {
	conn, v6 := &nftables.Conn{}, table.Family == nftables.TableFamilyIPv6
	mark := userdata.AppendString(nil, userdata.TypeComment, comment)
	differs := func(chain chainWithRules) bool {
		rules, err := conn.GetRules(table, chain.Chain)
		return err != nil || len(rules) != len(chain.rules) || !bytes.Equal(rules[0].UserData, mark)
	}
	if !slices.ContainsFunc(chains, differs) && setMatches(conn, rangeSet(table, set, v6), ranges) {
		return nil
	}
	conn.DelTable(conn.AddTable(table))
	if _, err := addRangeSet(conn, conn.AddTable(table), set, v6, ranges); err != nil {
		return err
	}
	for _, chain := range chains {
		conn.AddChain(chain.Chain)
		for _, rule := range chain.rules {
			conn.AddRule(&nftables.Rule{Table: table, Chain: chain.Chain, Exprs: rule, UserData: mark})
		}
	}
	if err := conn.Flush(); err != nil {
		return fmt.Errorf("write nftables table %s: %w", table.Name, err)
	}
	return nil
}

func removeTunnelFilter(v6 bool) error {
	return removeTable(&nftables.Table{Name: tunnelTable, Family: family(v6)})
}

func removeTable(table *nftables.Table) error {
	conn := &nftables.Conn{}
	if exists, err := tableExists(conn, table); !exists {
		return err
	}
	conn.DelTable(table)
	return conn.Flush()
}
