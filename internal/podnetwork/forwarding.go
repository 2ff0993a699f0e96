// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// writableSysctls is the manifest's mount of /proc/sys/net. Clusters of earlier versions lack it.
const writableSysctls = "/run/sysctl-net"

// forwardingPath returns the sysctl file that controls forwarding for an IP family.
func forwardingPath(v6 bool) string {
	root := writableSysctls
	if _, err := os.Stat(root + "/ipv4"); err != nil {
		root = "/proc/sys/net"
	}
	if v6 {
		return root + "/ipv6/conf/all/forwarding"
	}
	return root + "/ipv4/ip_forward"
}

// ensureForwarding enables forwarding and reports whether it is enabled. In a container, /proc/sys is
// usually read-only. This is not an error, because the container runtime runs the ptp plugin on the
// node, which enables forwarding before the first pod has an address.
func ensureForwarding(path string) (on bool, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return false, fmt.Errorf("read forwarding: %w", err)
	}
	if strings.TrimSpace(string(b)) != "0" {
		return true, nil
	}
	err = os.WriteFile(path, []byte("1\n"), 0)
	if errors.Is(err, unix.EROFS) || errors.Is(err, fs.ErrPermission) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("enable forwarding: %w", err)
	}
	return true, nil
}

// keepForwarding reports whether the node forwards. Without writable sysctls it can still enable IPv4 for each link.
func keepForwarding(v6 bool, self node, links []netlink.Link) (bool, error) {
	everywhere, err := ensureForwarding(forwardingPath(v6))
	if err != nil || v6 {
		return everywhere, err
	}
	addresses, _ := netlink.AddrList(nil, netlink.FAMILY_V4) // the next pass completes an interrupted list
	for _, link := range links {
		// An administrator may exempt other links than the node's and the Pods'.
		needed := !everywhere || slices.ContainsFunc(addresses, func(a netlink.Addr) bool {
			ip, _ := netip.AddrFromSlice(a.IP.To4())
			return a.LinkIndex == link.Attrs().Index && (slices.Contains(self.Addresses, ip) || slices.ContainsFunc(self.PodCIDRs, single(ip).Overlaps))
		})
		if value, _ := os.ReadFile("/proc/sys/net/ipv4/conf/" + link.Attrs().Name + "/forwarding"); needed && string(value) == "0\n" {
			err = errors.Join(err, forwardOn(link))
		}
	}
	return true, err
}

func forwardOn(link netlink.Link) error {
	const forwarding = 1 // IPV4_DEVCONF_FORWARDING
	request, header, spec := nl.NewNetlinkRequest(unix.RTM_SETLINK, unix.NLM_F_ACK), nl.NewIfInfomsg(unix.AF_UNSPEC), nl.NewRtAttr(unix.IFLA_AF_SPEC, nil)
	header.Index = int32(link.Attrs().Index)
	spec.AddRtAttr(unix.AF_INET, nil).AddRtAttr(unix.IFLA_INET_CONF|unix.NLA_F_NESTED, nil).AddRtAttr(forwarding, nl.Uint32Attr(1))
	request.AddData(header)
	request.AddData(spec)
	if _, err := request.Execute(unix.NETLINK_ROUTE, 0); err != nil && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("enable forwarding on %s: %w", link.Attrs().Name, err)
	}
	return nil
}
