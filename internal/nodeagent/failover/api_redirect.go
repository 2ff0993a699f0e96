// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// nameAddress never changes, because Pods keep their copy of /etc/hosts. It has a local route, so without the rules no packet leaves the host.
var nameAddress = netip.MustParseAddr("169.254.64.43")

// redirectMTU fits all links. A connection takes its MTU from the local route, and would not learn that of the path to the server.
const redirectMTU = 1280

var (
	redirectTable = &nftables.Table{Name: protocol.APITable, Family: nftables.TableFamilyIPv4}
	newChain      = &nftables.Chain{
		Table: redirectTable, Name: "new", Type: nftables.ChainTypeNAT, Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityNATDest,
	}
	oldChain = &nftables.Chain{
		Table: redirectTable, Name: "old", Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityFilter,
	}
)

func localRoute() *netlink.Route {
	const loopback = 1
	return &netlink.Route{
		Dst: netlink.NewIPNet(nameAddress.AsSlice()), LinkIndex: loopback, Table: unix.RT_TABLE_LOCAL, Type: unix.RTN_LOCAL, Scope: netlink.SCOPE_HOST,
	}
}

// redirect sends the host's connections for nameAddress to a server, from the node's address.
func redirect(given protocol.APIServers, server netip.Addr) error {
	if err := writeRules(nameAddress, netip.AddrPortFrom(server, given.Port)); err != nil {
		return fmt.Errorf("write the nftables table %s: %w", redirectTable.Name, err)
	}
	route := localRoute()
	route.Src, route.MTU = given.Node.AsSlice(), redirectMTU
	if found, _ := netlink.RouteGet(route.Dst.IP); len(found) == 1 && found[0].Type == route.Type && found[0].Src.Equal(route.Src) {
		return nil
	}
	if err := netlink.RouteReplace(route); err != nil {
		return fmt.Errorf("add the route from the node's address %s to %s: %w", given.Node, nameAddress, err)
	}
	return nil
}

// writeRules replaces the table in one transaction if it differs. A connection to an earlier server gets a reset for its next packet;
// otherwise a client would wait for a dead server until its own timeout.
func writeRules(endpoint netip.Addr, server netip.AddrPort) error {
	conn, mark := &nftables.Conn{}, userdata.AppendString(nil, userdata.TypeComment, "slipway "+server.String())
	inPlace := func(chain *nftables.Chain) bool {
		present, _ := conn.GetRules(redirectTable, chain) // a missing table has none
		return len(present) == 1 && bytes.Equal(present[0].UserData, mark)
	}
	if inPlace(newChain) && inPlace(oldChain) {
		return nil
	}
	isTCP := []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_TCP}}}
	destination := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 16, Len: 4}
	isName := &expr.Cmp{Register: 1, Data: endpoint.AsSlice()}
	toAPI := append(isTCP, &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Cmp{Register: 1, Data: binary.BigEndian.AppendUint16(nil, server.Port())})
	conn.DelTable(conn.AddTable(redirectTable))
	conn.AddTable(redirectTable)
	conn.AddRule(&nftables.Rule{Table: redirectTable, Chain: conn.AddChain(newChain), UserData: mark, Exprs: slices.Concat(toAPI, []expr.Any{
		destination, isName,
		&expr.Immediate{Register: 1, Data: server.Addr().AsSlice()},
		&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1},
	})})
	const original = 0
	conn.AddRule(&nftables.Rule{Table: redirectTable, Chain: conn.AddChain(oldChain), UserData: mark, Exprs: slices.Concat(toAPI, []expr.Any{
		&expr.Ct{Register: 1, Key: expr.CtKeyDIRECTION}, &expr.Cmp{Register: 1, Data: []byte{original}},
		&expr.Ct{Register: 1, Key: expr.CtKeyDST, Direction: original}, isName,
		destination, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: server.Addr().AsSlice()},
		&expr.Reject{Type: unix.NFT_REJECT_TCP_RST},
	})})
	return conn.Flush()
}

func removeRedirect() error {
	conn := &nftables.Conn{}
	conn.DelTable(conn.AddTable(redirectTable))
	err := netlink.RouteDel(localRoute())
	if errors.Is(err, unix.ESRCH) {
		err = nil
	}
	return errors.Join(err, conn.Flush())
}
