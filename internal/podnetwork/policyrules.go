// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// clause is an nftables rule or a part of one.
type clause = []expr.Any

// ruleset is the content of the policies' table. The names of its sets and chains end in a hash of their content, so a change
// never edits an object that packets are passing through.
type ruleset struct {
	Salt    string            // part of each hash
	Objects []filterObject    // each follows the objects that it refers to
	Entries map[string]string // the first chain for each of policyHooks
	names   map[string]bool
}

// filterObject is a set if it has a Key, and otherwise a chain.
type filterObject struct {
	Name     string
	Rules    []clause
	Key      *nftables.SetDatatype
	Elements []nftables.SetElement
}

// add returns the object's final name.
func (r *ruleset) add(o filterObject) string {
	content := []byte(r.Salt)
	for _, e := range o.Elements {
		content = append(content, e.Key...)
	}
	o.Name = fmt.Sprintf("%.160s-%.12x", o.Name, sha256.Sum256(appendRules(content, o.Rules)))
	if !r.names[o.Name] {
		r.names[o.Name] = true
		r.Objects = append(r.Objects, o)
	}
	return o.Name
}

// appendRules appends the input of a hash.
func appendRules(content []byte, rules []clause) []byte {
	for _, rule := range rules {
		for _, e := range rule {
			content = fmt.Appendf(content, "%T%v", e, e)
		}
	}
	return content
}

func (r *ruleset) chain(name string, rules ...clause) string {
	return r.add(filterObject{Name: name, Rules: rules})
}

// addressSets are the names of a set for IPv4 and one for IPv6. A family without addresses has none.
type addressSets [2]string

func (r *ruleset) addresses(prefixes []netip.Prefix) (sets addressSets) {
	for i, key := range []*nftables.SetDatatype{&nftables.TypeIPAddr, &nftables.TypeIP6Addr} {
		if ranges := mergedRanges(prefixes, i == 1); len(ranges) > 0 {
			sets[i] = r.add(filterObject{Name: key.Name, Key: key, Elements: setElements(ranges)})
		}
	}
	return sets
}

// side is the sender or the receiver of a packet.
type side struct {
	link    expr.MetaKey
	offsets [2]uint32 // of its address in the headers of IPv4 and IPv6
}

var (
	fromSide = side{expr.MetaKeyIIFNAME, [2]uint32{12, 8}}
	toSide   = side{expr.MetaKeyOIFNAME, [2]uint32{16, 24}}
)

// in returns one alternative for each family.
func (s side) in(sets addressSets) (alternatives []clause) {
	for i, family := range []struct{ number, length byte }{{unix.NFPROTO_IPV4, 4}, {unix.NFPROTO_IPV6, 16}} {
		if sets[i] != "" {
			alternatives = append(alternatives, append(metaIs(expr.MetaKeyNFPROTO, family.number),
				&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: s.offsets[i], Len: uint32(family.length)},
				&expr.Lookup{SourceRegister: 1, SetName: sets[i]}))
		}
	}
	return alternatives
}

func (s side) linkIs(name string) clause { return metaIs(s.link, linkKey(name)...) }

func (s side) linkNotIn(set string) clause {
	return clause{&expr.Meta{Key: s.link, Register: 1}, &expr.Lookup{SourceRegister: 1, SetName: set, Invert: true}}
}

func linkKey(name string) []byte {
	key := make([]byte, unix.IFNAMSIZ)
	copy(key, name)
	return key
}

func metaIs(key expr.MetaKey, value ...byte) clause {
	return clause{&expr.Meta{Key: key, Register: 1}, &expr.Cmp{Register: 1, Data: value}}
}

// headerBetween matches a field of a protocol's header.
func headerBetween(protocol byte, offset uint32, first, last []byte) clause {
	return append(metaIs(expr.MetaKeyL4PROTO, protocol),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: uint32(len(first))},
		&expr.Range{Op: expr.CmpOpEq, Register: 1, FromData: first, ToData: last})
}

// portBetween matches the destination port, which has the same offset in TCP, UDP and SCTP.
func portBetween(protocol byte, first, last int32) clause {
	return headerBetween(protocol, 2, binary.BigEndian.AppendUint16(nil, uint16(first)), binary.BigEndian.AppendUint16(nil, uint16(last)))
}

// followedBy appends the same clauses to each alternative.
func followedBy(alternatives []clause, rest ...clause) (rules []clause) {
	for _, a := range alternatives {
		rules = append(rules, slices.Concat(a, slices.Concat(rest...)))
	}
	return rules
}

func jumpTo(chain string) clause { return clause{&expr.Verdict{Kind: expr.VerdictJump, Chain: chain}} }

var (
	thenAccept = clause{&expr.Verdict{Kind: expr.VerdictAccept}}
	thenDrop   = clause{&expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop}}

	ifReply       = clause{&expr.Ct{Register: 1, Key: expr.CtKeyDIRECTION}, &expr.Cmp{Register: 1, Data: []byte{1}}}
	ifEstablished = clause{
		&expr.Ct{Register: 1, Key: expr.CtKeySTATE},
		&expr.Bitwise{
			SourceRegister: 1, DestRegister: 1, Len: 4, Xor: make([]byte, 4),
			Mask: binary.NativeEndian.AppendUint32(nil, expr.CtStateBitESTABLISHED|expr.CtStateBitRELATED),
		},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: make([]byte, 4)},
	}
	ifNeighborDiscovery = headerBetween(unix.IPPROTO_ICMPV6, 0, []byte{135}, []byte{136})
	// ifForged matches packets from a link of the ptp plugin to which the node does not route their source address.
	ifForged = append(metaIs(expr.MetaKeyIIFNAME, []byte("veth")...),
		&expr.Fib{Register: 1, FlagSADDR: true, FlagIIF: true, ResultOIF: true}, &expr.Cmp{Register: 1, Data: make([]byte, 4)})
)
