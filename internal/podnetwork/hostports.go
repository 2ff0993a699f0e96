// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
)

// hostPortChains repeat the rules of the portmap plugin, which writes them only when a Pod starts. They come after the plugin's own, so they
// get a connection only if these are lost, and never hide the port of a Pod that has started while the agent was down.
func hostPortChains(table *nftables.Table, pods []localPod) []chainWithRules {
	v6, index := table.Family == nftables.TableFamilyIPv6, 0
	if v6 {
		index = 1
	}
	begins := func(s side, prefix []byte) clause {
		return clause{
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: s.offsets[index], Len: uint32(len(prefix))},
			&expr.Cmp{Register: 1, Data: prefix},
		}
	}
	toNode := clause{
		&expr.Fib{Register: 1, FlagDADDR: true, ResultADDRTYPE: true}, &expr.Cmp{Register: 1, Data: binary.NativeEndian.AppendUint32(nil, unix.RTN_LOCAL)},
	}
	var ports, sources []clause
	for _, pod := range pods {
		at := slices.IndexFunc(pod.IPs, func(ip sandboxIP) bool { return ip.Address.Addr().Is6() == v6 })
		if at < 0 || len(pod.Ports) == 0 {
			continue
		}
		address := pod.IPs[at].Address.Addr().AsSlice()
		for _, port := range pod.Ports {
			protocol, known := protocolNumbers[corev1.Protocol(strings.ToUpper(port.Protocol))]
			host, err := netip.ParseAddr(port.HostIP)
			host = host.Unmap()
			if !known || port.HostIP != "" && (err != nil || host.Is6() != v6) {
				continue
			}
			match := slices.Concat(portBetween(protocol, int32(port.HostPort), int32(port.HostPort)), toNode)
			if host.IsValid() && !host.IsUnspecified() {
				match = append(match, begins(toSide, host.AsSlice())...)
			}
			ports = append(ports, append(match,
				&expr.Immediate{Register: 1, Data: address}, &expr.Immediate{Register: 2, Data: binary.BigEndian.AppendUint16(nil, port.ContainerPort)},
				&expr.NAT{Type: expr.NATTypeDestNAT, Family: uint32(table.Family), RegAddrMin: 1, RegProtoMin: 2, Specified: true}))
		}
		// The Pod's answers to itself and to the node's loopback addresses would not leave it.
		senders := []clause{begins(fromSide, address)}
		if !v6 {
			senders = append(senders, begins(fromSide, []byte{127}))
		}
		sources = append(sources, followedBy(senders, begins(toSide, address), clause{&expr.Masq{}})...)
	}
	after := func(name string, hook *nftables.ChainHook, priority *nftables.ChainPriority) *nftables.Chain {
		return &nftables.Chain{Table: table, Name: "host-ports-" + name, Type: nftables.ChainTypeNAT, Hooknum: hook, Priority: new(*priority + 1)}
	}
	return []chainWithRules{
		{after("prerouting", nftables.ChainHookPrerouting, nftables.ChainPriorityNATDest), ports},
		{after("output", nftables.ChainHookOutput, nftables.ChainPriorityNATDest), ports},
		{after("postrouting", nftables.ChainHookPostrouting, nftables.ChainPriorityNATSource), sources},
	}
}

// ensureHostPorts has a transaction of its own, so that a kernel that refuses these rules still masquerades.
func ensureHostPorts(v6 bool, pods []localPod) (changed bool, _ error) {
	conn, err := nftables.New(nftables.WithSockOptions(func(c *netlink.Conn) error { return setBuffers(c, socketBuffer) }))
	if err != nil {
		return false, err
	}
	table := &nftables.Table{Name: filterTable, Family: family(v6)}
	for _, chain := range hostPortChains(table, pods) {
		mark := userdata.AppendString(nil, userdata.TypeComment, fmt.Sprintf("slipway: %.8x", sha256.Sum256(appendRules(nil, chain.rules))))
		have, _ := conn.GetRules(table, chain.Chain) // the chain may be missing
		if len(have) == len(chain.rules) && !slices.ContainsFunc(have, func(r *nftables.Rule) bool { return !bytes.Equal(r.UserData, mark) }) {
			continue
		}
		changed = true
		conn.FlushChain(conn.AddChain(chain.Chain))
		for _, rule := range chain.rules {
			conn.AddRule(&nftables.Rule{Table: table, Chain: chain.Chain, Exprs: rule, UserData: mark})
		}
	}
	if err := conn.Flush(); err != nil {
		return false, fmt.Errorf("write the reserve rules of host ports: %w", err)
	}
	return changed, nil
}
