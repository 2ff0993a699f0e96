// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"

	"github.com/google/nftables"
)

// sources returns a chain that drops the packets of Pods with a forged source address. known is the set of their links.
func (p *policyPlanner) sources(known string) string {
	if !p.WithoutFib {
		return p.chain("sources", slices.Concat(ifForged, thenDrop))
	}
	// This costs a rule for each Pod, and covers a link only once its Pod is known.
	rules := followedBy([]clause{fromSide.linkNotIn(known), ifNeighborDiscovery}, thenAccept)
	for _, e := range p.local {
		for _, genuine := range fromSide.in(p.addresses(e.Addresses)) {
			rules = append(rules, slices.Concat(fromSide.linkIs(e.Link), genuine, thenAccept))
		}
	}
	return p.chain("sources", append(rules, thenDrop)...)
}

// kernelAccepts tries a rule in a table that the same transaction deletes.
func kernelAccepts(rule clause) bool {
	conn := &nftables.Conn{}
	table := conn.AddTable(&nftables.Table{Name: "slipway-trial", Family: policyTable.Family})
	conn.AddRule(&nftables.Rule{Table: table, Chain: conn.AddChain(&nftables.Chain{Table: table, Name: "trial"}), Exprs: rule})
	conn.DelTable(table)
	return conn.Flush() == nil
}
