// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
)

const (
	modeAuto, modeAlways, modeNever = "auto", "always", "never"

	// defaultTunnelPort is neither 4789 nor 8472, which hypervisors intercept and other Pod networks use.
	defaultTunnelPort = 8483
)

// tunnelSettings come from the environment, which agents without a tunnel ignore. They would refuse a flag.
type tunnelSettings struct {
	Mode string
	Port int
	MTU  int // 0 to derive it from the uplink
}

func parseTunnelSettings(getenv func(string) string) (tunnelSettings, error) {
	var errs []error
	number := func(name string, least, most int) int {
		n, err := strconv.Atoi(getenv(name))
		if getenv(name) != "" && (err != nil || n < least || n > most) {
			errs = append(errs, fmt.Errorf("%s is %q: set it to a number from %d to %d, or remove it", name, getenv(name), least, most))
		}
		return n
	}
	s := tunnelSettings{cmp.Or(getenv("TUNNEL"), modeAuto), cmp.Or(number("TUNNEL_PORT", 1, 65535), defaultTunnelPort), number("TUNNEL_MTU", 576, 65000)}
	if !slices.Contains([]string{modeAuto, modeAlways, modeNever}, s.Mode) {
		errs = append(errs, fmt.Errorf("TUNNEL is %q: set it to auto, always or never", s.Mode))
	}
	if s.Port == probePort {
		errs = append(errs, fmt.Errorf("TUNNEL_PORT is %d, which the agents use for probes: choose another port", s.Port))
	}
	return s, errors.Join(errs...)
}

// tunnelEnd is a node in one IP family. All its addresses follow from the Node object, so agents publish nothing.
type tunnelEnd struct {
	Name, UID string
	Pods      netip.Prefix
	Address   netip.Addr
}

// tunnelAddress is always routed through the tunnel. host-local gives it to no pod.
func (e tunnelEnd) tunnelAddress() netip.Addr { return e.Pods.Addr() }

// directAddress is routed directly among neighbors, also while their pods use the tunnel. It is the gateway of the node's pods.
func (e tunnelEnd) directAddress() netip.Addr { return e.Pods.Addr().Next() }

// mac is the same after a reboot. udev replaces only addresses that the kernel has chosen.
func (e tunnelEnd) mac() []byte {
	sum := sha256.Sum256([]byte(e.Pods.String()))
	return append([]byte{0x02}, sum[:5]...)
}

// tunnelEnds returns this node and the others in one IP family. own is zero if this node lacks the family.
func tunnelEnds(self string, nodes []node, v6 bool) (own tunnelEnd, others []tunnelEnd) {
	for pods, n := range prefixOwners(self, nodes, new([]string)) {
		address, found := n.address(pods)
		switch end := (tunnelEnd{n.Name, n.UID, pods, address}); {
		case !found || address.Is6() != v6 || pods.IsSingleIP():
		case n.Name == self:
			own = end
		default:
			others = append(others, end)
		}
	}
	// The Node of an earlier machine on this host may still exist.
	return own, slices.DeleteFunc(others, func(other tunnelEnd) bool { return other.Address == own.Address })
}

// tunnelState is the result of ensureTunnels.
type tunnelState struct {
	Routes []route // take precedence over direct routes
	Used   int     // number of pod ranges behind the tunnel
	MTU    int     // smallest MTU of the devices in use; 0 if there is none
	Err    error   // why a family has no tunnel; its routes are direct then
}

// ensureTunnels prepares the tunnel to all nodes, because probes need it also where pods do not.
func (a *agent) ensureTunnels(nodes []node, current []route) (state tunnelState) {
	installed := map[route]bool{}
	for _, r := range current {
		installed[r] = true
	}
	known := map[pair]bool{}
	for _, v6 := range []bool{false, true} {
		own, others := tunnelEnds(a.self, nodes, v6)
		if !own.Pods.IsValid() || a.settings.Mode == modeNever || a.encryption.required() {
			state.Err = errors.Join(state.Err, removeTunnel(v6))
			continue
		}
		device, err := ensureTunnel(own, others, a.settings)
		state.Err = errors.Join(state.Err, err)
		if device == nil {
			continue
		}
		state.Err = errors.Join(state.Err, a.prober.listen(own))
		for _, other := range others {
			entrance := route{Dst: single(other.tunnelAddress()), Kind: kindLink, Link: device.Index, Metric: routeMetric, Protocol: routeProtocol}
			direct, tunneled := routeVia(single(other.directAddress()), other.Address), routeVia(other.Pods, other.tunnelAddress())
			// The kernel accepts only a neighbor as a gateway.
			neighbor := a.settings.Mode == modeAuto && (installed[direct] || applyChange(change{opReplace, direct}) == nil)
			state.Routes = append(state.Routes, entrance)
			if neighbor {
				state.Routes = append(state.Routes, direct)
			}
			known[pair{own, other}] = true
			if a.prober.usesTunnel(pair{own, other}, !neighbor, installed[tunneled]) {
				state.Routes = append(state.Routes, tunneled)
				state.Used, state.MTU = state.Used+1, min(cmp.Or(state.MTU, device.MTU), device.MTU)
			}
		}
	}
	a.prober.keep(known)
	return state
}

func single(address netip.Addr) netip.Prefix { return netip.PrefixFrom(address, address.BitLen()) }

func routeVia(dst netip.Prefix, via netip.Addr) route {
	return route{Dst: dst, Kind: kindVia, Via: via, Metric: routeMetric, Protocol: routeProtocol}
}
