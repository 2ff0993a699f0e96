// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// attachment is the link of a Pod on this node. The ptp plugin names links at random, so unlike addresses they are not reused.
type attachment struct {
	Link      string
	Addresses []netip.Prefix // never empty
	Owner     string         // the Pod as namespace/UID; empty if the container runtime keeps no results
}

// readAttachments returns the links that have routes to single addresses in own, sorted by name.
func readAttachments(own []netip.Prefix, resultsDir string) (attached []attachment, _ error) {
	owners, err := readResults(resultsDir)
	if err != nil {
		return nil, fmt.Errorf("read the container runtime's CNI results: %w", err)
	}
	routes, err := listRoutes(netlink.FAMILY_ALL)
	if err != nil {
		return nil, err
	}
	addresses := map[int][]netip.Prefix{}
	for _, r := range routes {
		// The kernel's own routes lead to the gateway's address.
		if dst, ok := prefixOf(r.Dst); ok && dst.IsSingleIP() && r.Protocol != unix.RTPROT_KERNEL && slices.ContainsFunc(own, dst.Overlaps) {
			addresses[r.LinkIndex] = append(addresses[r.LinkIndex], dst)
		}
	}
	links, err := netlink.LinkList()
	for i := 1; i < dumpAttempts && errors.Is(err, netlink.ErrDumpInterrupted); i++ {
		links, err = netlink.LinkList()
	}
	if err != nil {
		return nil, fmt.Errorf("list links: %w", err)
	}
	for _, link := range links {
		name, index := link.Attrs().Name, link.Attrs().Index
		if len(addresses[index]) > 0 && (owners[name] != "" || len(owners) == 0) {
			attached = append(attached, attachment{name, addresses[index], owners[name]})
		}
	}
	slices.SortFunc(attached, func(a, b attachment) int { return strings.Compare(a.Link, b.Link) })
	return attached, nil
}

// readResults returns the owners of links. The runtime's CNI library writes a result before the Pod's first container starts.
func readResults(dir string) (map[string]string, error) {
	entries, err := os.ReadDir(dir)
	owners := map[string]string{}
	for _, entry := range entries {
		if !entry.Type().IsRegular() || !strings.HasPrefix(entry.Name(), "slipway-") {
			continue
		}
		content, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
		maps.Copy(owners, parseResult(content))
	}
	return owners, err
}

// parseResult returns nothing for a file that is incomplete.
func parseResult(content []byte) map[string]string {
	var file struct {
		CNIArgs [][2]string
		Result  struct {
			Interfaces []struct{ Name, Sandbox string }
		}
	}
	if json.Unmarshal(content, &file) != nil {
		return nil
	}
	args := map[string]string{}
	for _, arg := range file.CNIArgs {
		args[arg[0]] = arg[1]
	}
	for _, link := range file.Result.Interfaces {
		if args["K8S_POD_UID"] != "" && link.Sandbox == "" {
			return map[string]string{link.Name: args["K8S_POD_NAMESPACE"] + "/" + args["K8S_POD_UID"]}
		}
	}
	return nil
}

// watchResults calls changed after a file in dir was written or deleted.
func watchResults(ctx context.Context, dir string, changed func()) error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return err
	}
	events := os.NewFile(uintptr(fd), "inotify")
	if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_CLOSE_WRITE|unix.IN_MOVED_TO|unix.IN_DELETE); err != nil {
		return errors.Join(err, events.Close())
	}
	context.AfterFunc(ctx, func() { _ = events.Close() })
	go func() {
		for buffer := make([]byte, 4096); ; changed() {
			if _, err := events.Read(buffer); err != nil {
				return
			}
		}
	}()
	return nil
}

// flowsOf selects the tracked connections of addresses, also if they were made through a Service.
type flowsOf map[netip.Addr]bool

func (f flowsOf) MatchConntrackFlow(flow *netlink.ConntrackFlow) bool {
	return slices.ContainsFunc([]net.IP{flow.Forward.SrcIP, flow.Reverse.SrcIP}, func(ip net.IP) bool {
		address, _ := netip.AddrFromSlice(ip)
		return f[address.Unmap()]
	})
}

func (f flowsOf) forget() error {
	families := map[netlink.InetFamily]bool{}
	for address := range f {
		if address.Is4() {
			families[unix.AF_INET] = true
		} else {
			families[unix.AF_INET6] = true
		}
	}
	for family := range families {
		if _, err := netlink.ConntrackDeleteFilters(netlink.ConntrackTable, family, f); err != nil {
			return fmt.Errorf("delete the tracked connections of former Pods: %w", err)
		}
	}
	return nil
}
