// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const (
	wireGuardDevice = "slipway-wg"
	// wireGuardPort is not 51820, which an administrator's own device may have.
	wireGuardPort = 8484
)

// wireGuardKey is a private or public key of Curve25519.
type wireGuardKey [32]byte

// wireGuardPeer is another node, as the device knows it.
type wireGuardPeer struct {
	Endpoint netip.AddrPort
	Ranges   []netip.Prefix
}

// wireGuardConfig is the state of a device.
type wireGuardConfig struct {
	Private wireGuardKey
	Port    int
	Peers   map[wireGuardKey]*wireGuardPeer
}

// wireGuardDriver talks to the kernel or to wireguard-go.
type wireGuardDriver interface {
	read() (wireGuardConfig, error)
	// writeDevice sets the key and the port.
	writeDevice(wireGuardConfig) error
	// writePeer removes the peer for nil.
	writePeer(wireGuardKey, *wireGuardPeer) error
}

var errNoWireGuard = errors.New("the kernel has no WireGuard: install and allow its module wireguard")

// findWireGuard returns nil if the device does not exist.
func findWireGuard() (netlink.Link, error) {
	link, err := netlink.LinkByName(wireGuardDevice)
	if errors.As(err, &netlink.LinkNotFoundError{}) {
		return nil, nil
	}
	return link, err
}

// createWireGuard keeps an existing device, which may be the host's own of wireguard-go.
func createWireGuard() (netlink.Link, error) {
	if link, err := findWireGuard(); link != nil || err != nil {
		return link, err
	}
	attributes := netlink.NewLinkAttrs()
	attributes.Name = wireGuardDevice
	if err := netlink.LinkAdd(&netlink.Wireguard{LinkAttrs: attributes}); errors.Is(err, unix.EOPNOTSUPP) {
		return nil, errNoWireGuard
	} else if err != nil {
		return nil, fmt.Errorf("create %s: %w", wireGuardDevice, err)
	}
	return netlink.LinkByName(wireGuardDevice)
}

func driverOf(link netlink.Link, socket string) wireGuardDriver {
	if link.Type() == "wireguard" {
		return kernelDriver{}
	}
	return socketDriver(socket)
}

// configureWireGuard writes only the differences, because a new key or port ends all sessions, and a new peer its own.
func configureWireGuard(driver wireGuardDriver, want wireGuardConfig) error {
	have, err := driver.read()
	if err != nil {
		return err
	}
	var errs []error
	for key := range have.Peers {
		if want.Peers[key] == nil {
			errs = append(errs, driver.writePeer(key, nil))
		}
	}
	if have.Private != want.Private || have.Port != want.Port {
		errs = append(errs, driver.writeDevice(want))
	}
	for key, peer := range want.Peers {
		if present := have.Peers[key]; present == nil || present.Endpoint != peer.Endpoint || !sameRanges(present.Ranges, peer.Ranges) {
			errs = append(errs, driver.writePeer(key, peer))
		}
	}
	return cmp.Or(errs...)
}

func sameRanges(a, b []netip.Prefix) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(p netip.Prefix) bool { return !slices.Contains(b, p) })
}

// wireGuardMTU leaves room for the headers of IP, UDP and WireGuard.
func wireGuardMTU(own tunnelEnd, pods []netip.Prefix, override int) (int, error) {
	uplink, err := uplinkMTU([]netip.Addr{own.Address})
	mtu := cmp.Or(override, cmp.Or(uplink, 1500)-packetHeaders(own.Address)-32)
	if slices.ContainsFunc(pods, func(p netip.Prefix) bool { return p.Addr().Is6() }) {
		mtu = max(mtu, minimumMTU6)
	}
	return mtu, err
}

// packetHeaders is the size of the headers of IP and UDP.
func packetHeaders(address netip.Addr) int {
	if address.Is6() {
		return 48
	}
	return 28
}

// raiseWireGuard gives the device its MTU, the source address of the node's own packets in each range, and the address for probes.
func raiseWireGuard(link netlink.Link, mtu int, own tunnelEnd, pods []netip.Prefix) (err error) {
	if link.Attrs().MTU != mtu {
		err = netlink.LinkSetMTU(link, mtu)
	}
	if err == nil && link.Attrs().Flags&net.FlagUp == 0 {
		err = netlink.LinkSetUp(link)
	}
	if err != nil {
		return err
	}
	// As on the tunnel's device, the scope and the lifetime keep the kernel from choosing this one as a source.
	want := []netlink.Addr{{IPNet: netlink.NewIPNet(own.sizeAddress().AsSlice()), Scope: unix.RT_SCOPE_HOST, ValidLft: math.MaxUint32}}
	for _, block := range pods {
		want = append(want, netlink.Addr{IPNet: netlink.NewIPNet(block.Addr().AsSlice())})
	}
	return setAddresses(link, want)
}

// setAddresses also removes the addresses of an earlier Pod range.
func setAddresses(link netlink.Link, want []netlink.Addr) error {
	have, err := netlink.AddrList(link, netlink.FAMILY_ALL)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("list addresses: %w", err)
	}
	var errs []error
	for _, address := range want {
		address.Flags = unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE
		if !slices.ContainsFunc(have, address.Equal) {
			errs = append(errs, netlink.AddrReplace(link, &address))
		}
	}
	for _, address := range have {
		if !address.IP.IsLinkLocalUnicast() && !slices.ContainsFunc(want, address.Equal) {
			errs = append(errs, netlink.AddrDel(link, &address))
		}
	}
	return cmp.Or(errs...)
}

// removeWireGuard only empties a device of wireguard-go, which belongs to the host.
func removeWireGuard(socket string) error {
	link, err := findWireGuard()
	switch {
	case link == nil:
		return err
	case link.Type() == "wireguard":
		return netlink.LinkDel(link)
	case link.Attrs().Flags&net.FlagUp == 0:
		return nil
	}
	if err := configureWireGuard(socketDriver(socket), wireGuardConfig{}); err != nil && !errors.Is(err, unix.ENOENT) { // the manifest may lack the mount
		return err
	}
	return cmp.Or(setAddresses(link, nil), netlink.LinkSetDown(link))
}
