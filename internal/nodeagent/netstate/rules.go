// SPDX-License-Identifier: Apache-2.0

package netstate

import (
	"bytes"
	"encoding/binary"

	"github.com/google/nftables"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// rule has the parts of a rule that identify it as Kubernetes'.
type rule struct {
	chain  *nftables.Chain
	handle uint64
	target string // the chain of a jump or goto
	calico bool   // Calico also adds rules that do not jump, and marks them with a comment
}

// listRules returns the rules of all tables. Package nftables would decode every expression, and fail at some rules of an administrator.
func listRules() ([]rule, error) {
	request := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_GETRULE, unix.NLM_F_DUMP)
	request.AddData(&nl.Nfgenmsg{})
	replies, err := request.Execute(unix.NETLINK_NETFILTER, 0)
	var rules []rule
	for _, m := range replies {
		if len(m) < nl.SizeofNfgenmsg {
			continue
		}
		body := m[nl.SizeofNfgenmsg:]
		handle := attribute(body, unix.NFTA_RULE_HANDLE)
		if len(handle) != 8 {
			continue
		}
		table := &nftables.Table{Family: nftables.TableFamily(m[0]), Name: text(attribute(body, unix.NFTA_RULE_TABLE))}
		one := rule{
			chain:  &nftables.Chain{Table: table, Name: text(attribute(body, unix.NFTA_RULE_CHAIN))},
			handle: binary.BigEndian.Uint64(handle),
			calico: bytes.Contains(body, []byte("cali:")),
		}
		expressions, _ := nl.ParseRouteAttr(attribute(body, unix.NFTA_RULE_EXPRESSIONS))
		for _, e := range expressions {
			if text(attribute(e.Value, unix.NFTA_EXPR_NAME)) == "immediate" {
				one.target = text(attribute(e.Value, unix.NFTA_EXPR_DATA, unix.NFTA_IMMEDIATE_DATA, unix.NFTA_DATA_VERDICT, unix.NFTA_VERDICT_CHAIN))
			}
		}
		rules = append(rules, one)
	}
	return rules, err
}

// attribute returns the value of a nested netlink attribute, or nil.
func attribute(data []byte, path ...uint16) []byte {
	if len(path) == 0 {
		return data
	}
	attributes, _ := nl.ParseRouteAttr(data)
	for _, a := range attributes {
		if a.Attr.Type&nl.NLA_TYPE_MASK == path[0] {
			return attribute(a.Value, path[1:]...)
		}
	}
	return nil
}

func text(value []byte) string { return string(bytes.TrimRight(value, "\x00")) }
