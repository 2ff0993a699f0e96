// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// localPod is a Pod whose link exists. The runtime's results alone are no proof: they survive a reboot.
type localPod struct {
	sandbox
	link netlink.Link
}

// localPods returns nothing if the manifest does not mount the results.
func localPods(resultsDir string, links []netlink.Link) (pods []localPod, _ error) {
	sandboxes, err := readResults(resultsDir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("read the container runtime's CNI results: %w", err)
	}
	for _, link := range links {
		if found, ok := sandboxes[link.Attrs().Name]; ok {
			pods = append(pods, localPod{found, link})
		}
	}
	return pods, nil
}

// ensurePodLinks repeats the steps of the ptp plugin on the node's side, which the runtime runs only once. It returns the repaired links.
func ensurePodLinks(pods []localPod, routes []route) (repaired []string, problem error) {
	addresses, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	for _, pod := range pods {
		var steps []error
		link := pod.link.Attrs()
		if link.Flags&net.FlagUp == 0 {
			steps = append(steps, netlink.LinkSetUp(pod.link))
		}
		for _, ip := range pod.IPs {
			gateway := netlink.Addr{IPNet: netlink.NewIPNet(ip.Gateway.AsSlice()), Flags: unix.IFA_F_NODAD}
			if !slices.ContainsFunc(addresses, func(a netlink.Addr) bool { return a.LinkIndex == link.Index && a.Equal(gateway) }) {
				steps = append(steps, netlink.AddrReplace(pod.link, &gateway))
			}
			if to := single(ip.Address.Addr()); !slices.ContainsFunc(routes, func(r route) bool { return r.Dst == to }) {
				steps = append(steps, netlink.RouteReplace(&netlink.Route{LinkIndex: link.Index, Scope: netlink.SCOPE_HOST, Dst: netlink.NewIPNet(to.Addr().AsSlice())}))
			}
		}
		switch err := errors.Join(steps...); {
		case len(steps) == 0, errors.Is(err, unix.ENODEV): // the Pod has just ended
		case err != nil:
			problem = errors.Join(problem, fmt.Errorf("restore the Pod's link %s: %w", link.Name, err))
		default:
			repaired = append(repaired, link.Name)
		}
	}
	return repaired, problem
}

func listLinks() ([]netlink.Link, error) {
	links, err := netlink.LinkList()
	for i := 1; i < dumpAttempts && errors.Is(err, netlink.ErrDumpInterrupted); i++ {
		links, err = netlink.LinkList()
	}
	if err != nil {
		return nil, fmt.Errorf("list links: %w", err)
	}
	return links, nil
}
