// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const (
	// The priorities of the agent's routing rules. The service slipway-firewall of hosts has the same rules for Pods at 81 and 82.
	lookupPriority, rejectPriority = 83, 84
	// servicesTable leads into the WireGuard device, which has no peer for a Service. A rejection at once would come before kube-proxy's
	// "connection refused" for a Service without endpoints.
	servicesTable = 8484
)

// guardRule is for packets to Pods, or with a source for packets from Pods to Services.
type guardRule struct {
	priority int
	src, dst netip.Prefix
}

// planGuardRules returns each lookup before its rejection. A packet for a Service is routed with that address only while kube-proxy's
// rules are missing.
func planGuardRules(pods, services []netip.Prefix) (rules []guardRule) {
	for _, priority := range []int{lookupPriority, rejectPriority} {
		for _, block := range pods {
			rules = append(rules, guardRule{priority: priority, dst: block})
			for _, service := range services {
				if service.Addr().Is4() == block.Addr().Is4() {
					rules = append(rules, guardRule{priority, block, service})
				}
			}
		}
	}
	return rules
}

// ensureGuardRules keeps packets for Pods from taking the default route. Unlike routes and nftables, these rules survive a flush of
// either, and the loss of the device.
func ensureGuardRules(wanted []guardRule) error {
	have, err := netlink.RuleList(netlink.FAMILY_ALL)
	if errors.Is(err, unix.EOPNOTSUPP) && len(wanted) == 0 { // a kernel without policy routing
		return nil
	} else if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("list routing rules: %w", err)
	}
	var present []guardRule
	for _, r := range have {
		if dst, ok := prefixOf(r.Dst); ok && r.Protocol == routeProtocol && (r.Priority == lookupPriority || r.Priority == rejectPriority) {
			src, _ := prefixOf(r.Src)
			present = append(present, guardRule{r.Priority, src, dst})
		}
	}
	var errs []error
	for _, rule := range wanted {
		if !slices.Contains(present, rule) {
			errs = append(errs, netlink.RuleAdd(rule.inKernel()))
		}
	}
	for _, rule := range slices.Backward(present) {
		if !slices.Contains(wanted, rule) {
			errs = append(errs, netlink.RuleDel(rule.inKernel()))
		}
	}
	if err := cmp.Or(errs...); err != nil {
		return fmt.Errorf("write routing rules: %w", err)
	}
	return nil
}

func (g guardRule) inKernel() *netlink.Rule {
	rule := netlink.NewRule()
	rule.Priority, rule.Protocol, rule.Dst = g.priority, routeProtocol, networkOf(g.dst)
	if g.src.IsValid() {
		rule.Src = networkOf(g.src)
	}
	switch {
	case g.priority == rejectPriority:
		rule.Type = unix.FR_ACT_UNREACHABLE
	case g.src.IsValid():
		rule.Table = servicesTable
	default:
		rule.Table, rule.SuppressPrefixlen = unix.RT_TABLE_MAIN, max(g.dst.Bits()-1, 0)
	}
	return rule
}

// routeServices fills servicesTable. Its routes go with the device.
func routeServices(services []netip.Prefix, device int) (err error) {
	for _, block := range services {
		err = errors.Join(err, netlink.RouteReplace(&netlink.Route{Table: servicesTable, Dst: networkOf(block), LinkIndex: device}))
	}
	return err
}

func networkOf(block netip.Prefix) *net.IPNet {
	return &net.IPNet{IP: block.Addr().AsSlice(), Mask: net.CIDRMask(block.Bits(), block.Addr().BitLen())}
}
