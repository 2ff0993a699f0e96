// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const (
	// servicesTable is the name of two tables. One of the family inet would need modules that a kernel without IPv6 cannot load.
	servicesTable = "slipway-services"
	// elementsPerMessage stays below the 64 KiB of a netlink attribute, and socketBuffer holds the rules of thousands of ports.
	elementsPerMessage, socketBuffer = 512, 32 << 20
)

var protocolNumbers = map[string]byte{"TCP": unix.IPPROTO_TCP, "UDP": unix.IPPROTO_UDP, "SCTP": unix.IPPROTO_SCTP}

// restrictServices makes the tables match the restrictions. Without any, there are no tables.
func restrictServices(n *node.Node, f protocol.Firewall, all []restriction) {
	n.Do(func() error {
		err := newServiceFilter(nftables.TableFamilyIPv4, f, all).ensure()
		if n.Has("/proc/sys/net/ipv6") {
			err = errors.Join(err, newServiceFilter(nftables.TableFamilyIPv6, f, all).ensure())
		}
		if err != nil {
			return fmt.Errorf("write nftables table %s: %w", servicesTable, err)
		}
		return nil
	})
}

// tryServiceFilter reports a kernel that refuses the rules before a Service relies on them. The controllers then ask again, and show the cause.
func tryServiceFilter(n *node.Node) {
	n.Do(func() error {
		trial := newServiceFilter(nftables.TableFamilyIPv4, protocol.Firewall{}, []restriction{{}})
		trial.chain.Table.Name = "slipway-trial"
		if err := trial.ensure(); err != nil {
			_, nodes, _ := strings.Cut(n.Get(protocol.FirewallApplied), "\n")
			n.Store(protocol.FirewallApplied, "failed\n"+nodes)
			return fmt.Errorf("the kernel refuses the rules for loadBalancerSourceRanges, which need the modules nft_ct and nft_fib_ipv4: %w", err)
		}
		return serviceFilter{chain: trial.chain}.ensure()
	})
}

// serviceFilter is the content of a table.
type serviceFilter struct {
	chain *nftables.Chain
	rules [][]expr.Any
	sets  map[*nftables.Set][]nftables.SetElement
	// mark identifies the content. The comment of each rule has it.
	mark []byte
}

// newServiceFilter works after connection tracking and before NAT, where a packet still has the port that its client has chosen. It only
// drops, so no rule of kube-proxy, ufw or firewalld can undo it. It looks at each packet of a client, which also ends the connections
// that began in a gap.
func newServiceFilter(family nftables.TableFamily, f protocol.Firewall, all []restriction) (filter serviceFilter) {
	table := &nftables.Table{Name: servicesTable, Family: family}
	filter.chain = &nftables.Chain{Table: table, Name: "prerouting", Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookPrerouting,
		Priority: nftables.ChainPriorityMangle}
	if len(all) == 0 {
		return filter
	}
	filter.sets = map[*nftables.Set][]nftables.SetElement{}
	// The last number is the version of the rules.
	filter.mark = userdata.AppendString(nil, userdata.TypeComment, fmt.Sprintf("slipway %.8x, 1", sha256.Sum256(fmt.Append(nil, f.Nodes, f.Pods, all))))
	key, offset := nftables.TypeIPAddr, uint32(12)
	if family == nftables.TableFamilyIPv6 {
		key, offset = nftables.TypeIP6Addr, 8
	}
	type match = []expr.Any
	source := func(ranges []netip.Prefix, outside bool) match {
		set := &nftables.Set{Table: table, Name: fmt.Sprint("sources-", len(filter.sets)), KeyType: key, Interval: true}
		filter.sets[set] = intervals(ranges, int(key.Bytes))
		return match{&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: key.Bytes},
			&expr.Lookup{SourceRegister: 1, SetName: set.Name, Invert: outside}}
	}
	equals := func(data ...byte) expr.Any { return &expr.Cmp{Register: 1, Data: data} }
	add := func(verdict expr.VerdictKind, parts ...match) {
		filter.rules = append(filter.rules, append(slices.Concat(parts...), &expr.Verdict{Kind: verdict}))
	}
	cluster := slices.Clone(f.Pods)
	for _, address := range f.Nodes {
		cluster = append(cluster, netip.PrefixFrom(address, address.BitLen()))
	}
	// Masquerading can give an outgoing connection the number of a NodePort as its source port.
	add(expr.VerdictAccept, match{&expr.Ct{Register: 1, Key: expr.CtKeyDIRECTION}, equals(1)})
	add(expr.VerdictAccept, match{&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1}, equals('l', 'o', 0)})
	add(expr.VerdictAccept, source(cluster, false))
	add(expr.VerdictAccept, match{&expr.Fib{Register: 1, FlagDADDR: true, ResultADDRTYPE: true},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binary.NativeEndian.AppendUint32(nil, unix.RTN_LOCAL)}})
	for _, r := range all {
		others := source(r.Clients, true)
		for _, p := range r.Ports {
			add(expr.VerdictDrop, match{
				&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, equals(protocolNumbers[p.Protocol]),
				&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}, equals(binary.BigEndian.AppendUint16(nil, p.Number)...),
			}, others, match{&expr.Counter{}})
		}
	}
	return filter
}

// intervals returns the elements for the ranges whose addresses have a size. The kernel refuses ranges that overlap.
func intervals(ranges []netip.Prefix, size int) (elements []nftables.SetElement) {
	var end netip.Addr // follows the last interval
	for _, prefix := range slices.SortedFunc(slices.Values(ranges), netip.Prefix.Compare) {
		first := prefix.Masked().Addr()
		if first.BitLen() != 8*size || first.Less(end) {
			continue
		}
		if first == end {
			elements = elements[:len(elements)-1]
		} else {
			elements = append(elements, nftables.SetElement{Key: first.AsSlice()})
		}
		octets := first.AsSlice()
		for bit := prefix.Bits(); bit < first.BitLen(); bit++ {
			octets[bit/8] |= 0x80 >> (bit % 8)
		}
		last, _ := netip.AddrFromSlice(octets)
		end = last.Next()
		if !end.IsValid() { // the interval includes the highest address
			break
		}
		elements = append(elements, nftables.SetElement{Key: end.AsSlice(), IntervalEnd: true})
	}
	return elements
}

// ensure replaces the table in one transaction if it differs.
func (f serviceFilter) ensure() error {
	conn, err := nftables.New(nftables.WithSockOptions(func(c *netlink.Conn) error {
		return errors.Join(c.SetReadBuffer(socketBuffer), c.SetWriteBuffer(socketBuffer))
	}))
	if err != nil || f.isPresent(conn) {
		return err
	}
	conn.DelTable(conn.AddTable(f.chain.Table))
	if len(f.rules) == 0 {
		return conn.Flush()
	}
	conn.AddTable(f.chain.Table)
	conn.AddChain(f.chain)
	for set, elements := range f.sets {
		err = errors.Join(err, conn.AddSet(set, nil))
		for chunk := range slices.Chunk(elements, elementsPerMessage) {
			err = errors.Join(err, conn.SetAddElements(set, chunk))
		}
	}
	for _, rule := range f.rules {
		conn.AddRule(&nftables.Rule{Table: f.chain.Table, Chain: f.chain, Exprs: rule, UserData: f.mark})
	}
	if err != nil {
		return err
	}
	return conn.Flush()
}

func (f serviceFilter) isPresent(conn *nftables.Conn) bool {
	rules, _ := conn.GetRules(f.chain.Table, f.chain) // a missing table has none
	if len(rules) != len(f.rules) || slices.ContainsFunc(rules, func(r *nftables.Rule) bool { return !bytes.Equal(r.UserData, f.mark) }) {
		return false
	}
	for set, elements := range f.sets {
		if present, err := conn.GetSetElements(set); err != nil || len(present) != len(elements) {
			return false
		}
	}
	return true
}
