// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
)

const encryptionTable, podsSet = "slipway-encryption", "pods"

// ensureEncryptionFilter writes a table for each family of the ranges. own are the ranges of this node.
func ensureEncryptionFilter(ranges, own []netip.Prefix, required bool) error {
	for _, v6 := range []bool{false, true} {
		table, pods := &nftables.Table{Name: encryptionTable, Family: family(v6)}, mergedRanges(ranges, v6)
		if len(pods) == 0 {
			if err := removeTable(table); err != nil {
				return err
			}
			continue
		}
		comment := fmt.Sprintf("slipway: encryption of %v, required: %t, 1", own, required) // the last number is the version of the rules
		if err := ensureTable(table, encryptionChains(table, mergedRanges(own, v6), required), comment, podsSet, pods); err != nil {
			return err
		}
	}
	return nil
}

func encryptionChains(table *nftables.Table, own []addressRange, required bool) []chainWithRules {
	source := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 12, Len: 4}
	if table.Family == nftables.TableFamilyIPv6 {
		source.Offset, source.Len = 8, 16
	}
	destination := &expr.Payload{DestRegister: 1, Base: source.Base, Offset: source.Offset + source.Len, Len: source.Len}
	meta := func(key expr.MetaKey, op expr.CmpOp, value string) clause {
		return clause{&expr.Meta{Key: key, Register: 1}, &expr.Cmp{Op: op, Register: 1, Data: []byte(value)}}
	}
	ofPod := func(address *expr.Payload) clause {
		return clause{address, &expr.Lookup{SourceRegister: 1, SetName: podsSet}}
	}
	dropPlain := func(link expr.MetaKey, address *expr.Payload) clause {
		return slices.Concat(meta(link, expr.CmpOpNeq, "veth"), meta(link, expr.CmpOpNeq, wireGuardDevice+"\x00"), meta(link, expr.CmpOpNeq, "lo\x00"),
			ofPod(address), clause{&expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop}})
	}
	var chains []chainWithRules
	add := func(name string, kind nftables.ChainType, hook *nftables.ChainHook, priority *nftables.ChainPriority, rules ...clause) {
		chains = append(chains, chainWithRules{&nftables.Chain{Table: table, Name: name, Type: kind, Hooknum: hook, Priority: priority}, rules})
	}
	if required {
		// This is before NAT, which gives the addresses of Pods to the packets for Services and to answers from outside.
		add("plain-in", nftables.ChainTypeFilter, nftables.ChainHookPrerouting, nftables.ChainPriorityRaw,
			dropPlain(expr.MetaKeyIIFNAME, destination), dropPlain(expr.MetaKeyIIFNAME, source))
		add("plain-out", nftables.ChainTypeFilter, nftables.ChainHookPostrouting, nftables.ChainPriorityFilter, dropPlain(expr.MetaKeyOIFNAME, destination))
	}
	// Senders then need no ICMP to learn the MTU of the route to a node.
	add("segments", nftables.ChainTypeFilter, nftables.ChainHookForward, nftables.ChainPriorityMangle,
		slices.Concat(meta(expr.MetaKeyL4PROTO, expr.CmpOpEq, "\x06"), ifSYN, meta(expr.MetaKeyOIFNAME, expr.CmpOpEq, wireGuardDevice+"\x00"), thenLimitSegments),
		slices.Concat(meta(expr.MetaKeyL4PROTO, expr.CmpOpEq, "\x06"), ifSYN, meta(expr.MetaKeyIIFNAME, expr.CmpOpEq, wireGuardDevice+"\x00"), thenLimitSegments))
	for _, pods := range own[:min(len(own), 1)] {
		// Other nodes accept only this node's range as a source, and answer through the device only to that.
		add("sources", nftables.ChainTypeNAT, nftables.ChainHookPostrouting, nftables.ChainPriorityNATSource,
			append(meta(expr.MetaKeyOIFNAME, expr.CmpOpEq, wireGuardDevice+"\x00"), source,
				&expr.Range{Op: expr.CmpOpNeq, Register: 1, FromData: pods.First.AsSlice(), ToData: pods.Last.AsSlice()}, &expr.Masq{FullyRandom: true}))
	}
	return chains
}

var (
	ifSYN = clause{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 13, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{2}, Xor: []byte{0}}, &expr.Cmp{Register: 1, Data: []byte{2}},
	}
	// thenLimitSegments is "tcp option maxseg size set rt mtu", which takes the smaller route of both directions.
	thenLimitSegments = clause{
		&expr.Rt{Register: 1, Key: expr.RtTCPMSS}, &expr.Byteorder{SourceRegister: 1, DestRegister: 1, Op: expr.ByteorderHton, Len: 2, Size: 2},
		&expr.Exthdr{SourceRegister: 1, Op: expr.ExthdrOpTcpopt, Type: 2, Offset: 2, Len: 2},
	}
)
