// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"unsafe"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const (
	tunnelID    = 83   // the VXLAN network identifier
	minimumMTU6 = 1280 // the kernel disables IPv6 on smaller devices
)

func deviceName(v6 bool) string {
	if v6 {
		return "slipway-vx6"
	}
	return "slipway-vx4"
}

// findDevice returns nil if the device does not exist.
func findDevice(v6 bool) (*netlink.Vxlan, error) {
	link, err := netlink.LinkByName(deviceName(v6))
	if errors.As(err, &netlink.LinkNotFoundError{}) {
		return nil, nil
	}
	device, _ := link.(*netlink.Vxlan)
	return device, err
}

func removeTunnel(v6 bool) error {
	device, err := findDevice(v6)
	if device != nil {
		err = netlink.LinkDel(device)
	}
	if err != nil {
		return fmt.Errorf("remove %s: %w", deviceName(v6), err)
	}
	return removeTunnelFilter(v6)
}

// ensureTunnel returns a device that is up also with an error, so that a passing fault moves no route.
func ensureTunnel(own tunnelEnd, others []tunnelEnd, settings tunnelSettings) (*netlink.Vxlan, error) {
	err := ensureTunnelFilter(own, others, settings.Port) // before the port opens
	if err == nil {
		err = ensureDevice(own, others, settings)
	}
	device, lookup := findDevice(own.Address.Is6())
	if err = cmp.Or(err, lookup); err != nil {
		err = fmt.Errorf("set up %s: %w; it needs the kernel module vxlan, and UDP port %d (TUNNEL_PORT) must be free",
			deviceName(own.Address.Is6()), err, settings.Port)
	}
	if device == nil || device.Flags&net.FlagUp == 0 {
		return nil, err
	}
	return device, err
}

func ensureDevice(own tunnelEnd, others []tunnelEnd, settings tunnelSettings) error {
	v6, headers, fam := own.Address.Is6(), 50, netlink.FAMILY_V4
	if v6 {
		headers, fam = 70, netlink.FAMILY_V6
	}
	uplink, err := uplinkMTU([]netip.Addr{own.Address})
	if err != nil {
		return err
	}
	mtu := cmp.Or(settings.MTU, cmp.Or(uplink, 1500)-headers)
	if v6 {
		mtu = max(mtu, minimumMTU6)
	}
	device, err := createDevice(own, settings.Port)
	if err == nil && device.MTU != mtu {
		err = netlink.LinkSetMTU(device, mtu)
	}
	if err == nil && device.Flags&net.FlagUp == 0 {
		err = netlink.LinkSetUp(device)
	}
	if err != nil {
		return err
	}
	var neighbors, destinations []netlink.Neigh
	for _, other := range others {
		entry := netlink.Neigh{LinkIndex: device.Index, Family: fam, State: netlink.NUD_PERMANENT, IP: other.tunnelAddress().AsSlice(), HardwareAddr: other.mac()}
		neighbors = append(neighbors, entry)
		entry.Family, entry.Flags, entry.IP = unix.AF_BRIDGE, netlink.NTF_SELF, other.Address.AsSlice()
		destinations = append(destinations, entry)
	}
	return errors.Join(disableChecksumOffload(device.Name), ensureAddresses(device, fam, own),
		ensureNeighbors(device, unix.AF_BRIDGE, destinations), ensureNeighbors(device, fam, neighbors))
}

// createDevice keeps a device that fits, so that a restart of the agent loses no packet.
func createDevice(own tunnelEnd, port int) (*netlink.Vxlan, error) {
	device, err := findDevice(own.Address.Is6())
	if device != nil {
		if device.Port == port && device.SrcAddr.Equal(own.Address.AsSlice()) && bytes.Equal(device.HardwareAddr, own.mac()) {
			return device, nil
		}
		err = netlink.LinkDel(device)
	}
	if err != nil {
		return nil, err
	}
	// Outer IPv4 packets lack "don't fragment" by default, so they pass routers with a smaller MTU.
	device = &netlink.Vxlan{LinkAttrs: netlink.NewLinkAttrs(), VxlanId: tunnelID, Port: port, SrcAddr: own.Address.AsSlice()}
	device.Name, device.HardwareAddr = deviceName(own.Address.Is6()), own.mac()
	return device, netlink.LinkAdd(device)
}

func ensureAddresses(device netlink.Link, fam int, own tunnelEnd) error {
	have, err := netlink.AddrList(device, fam)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("list addresses: %w", err)
	}
	for _, address := range []netlink.Addr{
		{IPNet: netlink.NewIPNet(own.tunnelAddress().AsSlice())},
		// The kernel must not choose this one as a source: in IPv4 the scope prevents that, in IPv6 a preferred lifetime of 0.
		{IPNet: netlink.NewIPNet(own.directAddress().AsSlice()), Scope: unix.RT_SCOPE_HOST, ValidLft: math.MaxUint32},
	} {
		address.Flags = unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE
		if slices.ContainsFunc(have, address.Equal) {
			continue
		}
		if err := netlink.AddrReplace(device, &address); err != nil {
			return fmt.Errorf("add address %s: %w", address.IP, err)
		}
	}
	return nil
}

// ensureNeighbors sets the permanent entries of the device's neighbor table or, for AF_BRIDGE, of its forwarding database.
func ensureNeighbors(device *netlink.Vxlan, fam int, desired []netlink.Neigh) error {
	have, err := netlink.NeighList(device.Index, fam)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("list neighbors: %w", err)
	}
	var errs []error
	missing := map[string]netlink.Neigh{}
	for _, entry := range desired {
		missing[entry.String()] = entry
	}
	for _, entry := range have {
		switch _, wanted := missing[entry.String()]; {
		case entry.State&netlink.NUD_PERMANENT == 0:
		case wanted:
			delete(missing, entry.String())
		default:
			errs = append(errs, netlink.NeighDel(&entry))
		}
	}
	for _, entry := range missing {
		errs = append(errs, netlink.NeighSet(&entry))
	}
	return cmp.Or(errs...)
}

// disableChecksumOffload is "ethtool -K NAME tx off". Several drivers compute wrong checksums for encapsulated packets after NAT.
func disableChecksumOffload(name string) error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request := struct { // struct ifreq, which points to a struct ethtool_value
		name  [unix.IFNAMSIZ]byte
		value *[2]uint32
		_     [16]byte
	}{value: &[2]uint32{unix.ETHTOOL_STXCSUM, 0}}
	copy(request.name[:], name)
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(socket), unix.SIOCETHTOOL, uintptr(unsafe.Pointer(&request))); errno != 0 {
		return fmt.Errorf("disable checksum offload: %w", errno)
	}
	return nil
}
