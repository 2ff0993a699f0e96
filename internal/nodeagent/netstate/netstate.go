// SPDX-License-Identifier: Apache-2.0

// Package netstate records a host's interfaces, routes and nftables, and later removes Kubernetes' additions. It removes an object
// only if the record lacks it and it is recognizably Kubernetes', so an administrator's changes stay.
package netstate

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Record lists the objects that a host had before.
type Record struct {
	Links  []string `json:"links"`
	Routes []string `json:"routes"`
	Tables []string `json:"tables"`
	Chains []string `json:"chains"`
}

// podNetworkLink matches the interfaces of kube-proxy and of well-known Pod networks. Other programs name their veth pairs as CNI
// plugins do, so those are found by their namespace instead.
var podNetworkLink = regexp.MustCompile(`^(slipway-vx[46]|cni0|kube-(ipvs0|bridge|dummy-if)|nodelocaldns|flannel(\.\d+|-v6\.\d+|-wg(-v6)?)|` +
	`cali[0-9a-f]{11}|vxlan(-v6)?\.calico|wireguard\.cali|cilium_\w+|lxc_health)$`)

// routeProtocols mark the routes of Slipway's Pod network and of Calico, which shares that of BIRD with the host's own routing.
var routeProtocols = []netlink.RouteProtocol{83, 80, unix.RTPROT_BIRD}

// Take records the network namespace of the caller.
func Take() (Record, error) {
	var r Record
	links, err := dump(netlink.LinkList)
	if err != nil {
		return r, fmt.Errorf("list interfaces: %w", err)
	}
	for _, link := range links {
		r.Links = append(r.Links, link.Attrs().Name)
	}
	routes, err := podRoutes()
	if err != nil {
		return r, err
	}
	for _, route := range routes {
		r.Routes = append(r.Routes, routeKey(route))
	}
	return r, r.takeFilter()
}

// Restore removes Kubernetes' additions. podNamespaces are the files of the Pods' network namespaces.
func (r Record) Restore(podNamespaces []string) error {
	return errors.Join(r.removeLinks(podNamespaces), removeWireGuard(), r.removeRoutes(), removeRoutingRules(), removeTunnelAddress(), r.removeFilter())
}

// removeLinks also removes the routes and addresses of the interfaces.
func (r Record) removeLinks(podNamespaces []string) error {
	links, err := dump(netlink.LinkList)
	if err != nil {
		return fmt.Errorf("list interfaces: %w", err)
	}
	pods := map[int]bool{}
	for _, path := range podNamespaces {
		file, err := os.Open(path)
		if err != nil {
			continue
		}
		if id, err := netlink.GetNetNsIdByFd(int(file.Fd())); err == nil && id >= 0 {
			pods[id] = true
		}
		_ = file.Close()
	}
	for _, link := range links {
		a := link.Attrs()
		ofPod := link.Type() == "veth" && pods[a.NetNsID]
		if slices.Contains(r.Links, a.Name) || !ofPod && !podNetworkLink.MatchString(a.Name) {
			continue
		}
		if err := netlink.LinkDel(link); err != nil && !errors.Is(err, unix.ENODEV) {
			return fmt.Errorf("delete interface %s: %w", a.Name, err)
		}
	}
	return nil
}

func (r Record) removeRoutes() error {
	routes, err := podRoutes()
	pools := sync.OnceValue(calicoPools)
	for _, route := range routes {
		if route.Protocol == unix.RTPROT_BIRD && !pools().contain(route.Dst) || slices.Contains(r.Routes, routeKey(route)) {
			continue
		}
		route.Flags = 0 // the kernel refuses its own flags, such as linkdown
		if err := netlink.RouteDel(&route); err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("delete the route to %s: %w", route.Dst, err)
		}
	}
	return err
}

func podRoutes() ([]netlink.Route, error) {
	routes, err := dump(func() ([]netlink.Route, error) {
		return netlink.RouteListFiltered(netlink.FAMILY_ALL, &netlink.Route{Table: unix.RT_TABLE_MAIN}, netlink.RT_FILTER_TABLE)
	})
	if err != nil {
		return nil, fmt.Errorf("list routes: %w", err)
	}
	return slices.DeleteFunc(routes, func(r netlink.Route) bool { return !slices.Contains(routeProtocols, r.Protocol) }), nil
}

func routeKey(r netlink.Route) string { return fmt.Sprint(r.Dst, " ", r.Gw, " ", r.Priority) }

// dump lists again if the objects changed while the kernel listed them.
func dump[T any](list func() ([]T, error)) (all []T, err error) {
	for range 10 {
		if all, err = list(); !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	return all, err
}
