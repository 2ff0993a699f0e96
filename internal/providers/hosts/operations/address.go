// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// SetAddress takes a node one step toward its new address. It fails while an effect is missing for which the agent has waited.
type SetAddress struct {
	On
	Address protocol.Address
}

func (o SetAddress) String() string {
	return fmt.Sprintf("give the node on Host %s the address %s", o.Host, o.Address.Node)
}

func addMove(facts *hosts.Facts, r report, chosen string) {
	facts.Move.Begun = r.has("moving")
	if !facts.AddressLost {
		return
	}
	onInterface := func(text string) netip.Prefix {
		address, _ := netip.ParseAddr(text)
		if !address.Is4() || !address.IsGlobalUnicast() || !slices.Contains(r["address"], text) {
			return netip.Prefix{}
		}
		return netip.PrefixFrom(address, networkOf(address, parseRoutes(r["route"])).destination.Bits())
	}
	facts.Move.Chosen = onInterface(chosen)
	facts.Move.VirtualIP, _ = netip.ParseAddr(r.value("virtual-ip")) // most hosts have none
	if connection := strings.Fields(r.value("connection")); len(connection) == 4 {
		facts.Move.Reached = onInterface(connection[2])
	}
}
