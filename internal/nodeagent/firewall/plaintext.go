// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// The Pod network's agent has the same rules, with the same protocol and the next two priorities.
const ruleProtocol, lookupPriority, rejectPriority = 83, 81, 82

// holdPlainText keeps packets for Pods from taking the default route. After a boot or a join, kube-proxy can forward some before the Pod
// network's agent has started. The routes of an agent are more specific, so these rules fit also while it switches its encryption on or off.
func holdPlainText(n *node.Node, f protocol.Firewall) {
	n.Do(func() error {
		var wanted []netlink.Rule
		for _, pods := range f.Pods {
			lookup := *netlink.NewRule()
			lookup.Protocol, lookup.Dst = ruleProtocol, &net.IPNet{IP: pods.Addr().AsSlice(), Mask: net.CIDRMask(pods.Bits(), 32)}
			reject := lookup
			lookup.Priority, lookup.Table, lookup.SuppressPrefixlen = lookupPriority, unix.RT_TABLE_MAIN, max(pods.Bits()-1, 0)
			reject.Priority, reject.Type = rejectPriority, unix.FR_ACT_UNREACHABLE
			if f.Encrypt {
				wanted = append(wanted, lookup, reject)
			}
		}
		present, err := netlink.RuleList(netlink.FAMILY_V4)
		if err != nil && !f.Encrypt { // a kernel without policy routing has no such rules
			return nil
		}
		has := func(list []netlink.Rule, rule netlink.Rule) bool {
			return slices.ContainsFunc(list, func(r netlink.Rule) bool { return r.Priority == rule.Priority && r.Dst.String() == rule.Dst.String() })
		}
		for _, rule := range wanted {
			if !has(present, rule) {
				err = errors.Join(err, ignore(netlink.RuleAdd(&rule), unix.EEXIST))
			}
		}
		for _, rule := range slices.Backward(present) {
			isOurs := rule.Protocol == ruleProtocol && (rule.Priority == lookupPriority || rule.Priority == rejectPriority)
			if isOurs && !has(wanted, rule) {
				err = errors.Join(err, ignore(netlink.RuleDel(&rule), unix.ENOENT))
			}
		}
		if err != nil {
			return fmt.Errorf("write the routing rules for the range of Pods: %w", err)
		}
		return nil
	})
}

// ignore is for a change that the service has made at the same time.
func ignore(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

// loadWireGuard runs at each boot, before a hardened host locks its modules. The Pod network's agent reports a kernel without it.
func loadWireGuard(n *node.Node) {
	n = n.Aside()
	if stored(n).Encrypt && !n.Has("/sys/module/wireguard") {
		n.Run("modprobe", "wireguard")
	}
}
