// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// kernelDriver speaks the generic netlink protocol of linux/wireguard.h.
type kernelDriver struct{}

func (kernelDriver) call(command uint8, flags int, content ...attributes) ([][]byte, error) {
	protocol, err := netlink.GenlFamilyGet(unix.WG_GENL_NAME)
	if err != nil {
		return nil, fmt.Errorf("find the kernel's WireGuard: %w", err)
	}
	request := nl.NewNetlinkRequest(int(protocol.ID), flags)
	request.AddRawData(slices.Concat(attributes{command, unix.WG_GENL_VERSION, 0, 0}, textAttribute(unix.WGDEVICE_A_IFNAME, wireGuardDevice),
		slices.Concat(content...)))
	return request.Execute(unix.NETLINK_GENERIC, 0)
}

func nested(kind int, content ...attributes) attributes {
	return attribute(kind|unix.NLA_F_NESTED, slices.Concat(content...))
}

// items returns the elements of a nested list.
func (a attributes) items(kind uint16) (items []attributes) {
	list, _ := nl.ParseRouteAttr(a.get(kind))
	for _, one := range list {
		items = append(items, one.Value)
	}
	return items
}

// read joins the messages of a dump, in which a peer can continue in the next one.
func (k kernelDriver) read() (wireGuardConfig, error) {
	config := wireGuardConfig{Peers: map[wireGuardKey]*wireGuardPeer{}}
	messages, err := k.call(unix.WG_CMD_GET_DEVICE, unix.NLM_F_DUMP)
	for _, message := range messages {
		device := attributes(message[nl.SizeofGenlmsg:])
		copy(config.Private[:], device.get(unix.WGDEVICE_A_PRIVATE_KEY))
		if port := device.get(unix.WGDEVICE_A_LISTEN_PORT); len(port) == 2 {
			config.Port = int(binary.NativeEndian.Uint16(port))
		}
		for _, item := range device.items(unix.WGDEVICE_A_PEERS) {
			var key wireGuardKey
			copy(key[:], item.get(unix.WGPEER_A_PUBLIC_KEY))
			if config.Peers[key] == nil {
				config.Peers[key] = &wireGuardPeer{Endpoint: parseSocketAddress(item.get(unix.WGPEER_A_ENDPOINT))}
			}
			for _, block := range item.items(unix.WGPEER_A_ALLOWEDIPS) {
				address, _ := netip.AddrFromSlice(block.get(unix.WGALLOWEDIP_A_IPADDR))
				if bits := block.get(unix.WGALLOWEDIP_A_CIDR_MASK); len(bits) == 1 {
					config.Peers[key].Ranges = append(config.Peers[key].Ranges, netip.PrefixFrom(address, int(bits[0])))
				}
			}
		}
	}
	return config, err
}

func (k kernelDriver) writeDevice(config wireGuardConfig) error {
	_, err := k.call(unix.WG_CMD_SET_DEVICE, unix.NLM_F_ACK, attribute(unix.WGDEVICE_A_PRIVATE_KEY, config.Private[:]),
		attribute(unix.WGDEVICE_A_LISTEN_PORT, nl.Uint16Attr(uint16(config.Port))))
	return err
}

func (k kernelDriver) writePeer(key wireGuardKey, peer *wireGuardPeer) error {
	change := attribute(unix.WGPEER_A_FLAGS, nl.Uint32Attr(unix.WGPEER_F_REMOVE_ME))
	if peer != nil {
		var ranges []attributes
		for _, block := range peer.Ranges {
			ranges = append(ranges, nested(0, attribute(unix.WGALLOWEDIP_A_FAMILY, addressFamily(block.Addr())),
				attribute(unix.WGALLOWEDIP_A_IPADDR, block.Addr().AsSlice()), attribute(unix.WGALLOWEDIP_A_CIDR_MASK, []byte{byte(block.Bits())})))
		}
		change = slices.Concat(attribute(unix.WGPEER_A_FLAGS, nl.Uint32Attr(unix.WGPEER_F_REPLACE_ALLOWEDIPS)),
			attribute(unix.WGPEER_A_ENDPOINT, socketAddress(peer.Endpoint)), nested(unix.WGPEER_A_ALLOWEDIPS, ranges...))
	}
	_, err := k.call(unix.WG_CMD_SET_DEVICE, unix.NLM_F_ACK, nested(unix.WGDEVICE_A_PEERS, nested(0, attribute(unix.WGPEER_A_PUBLIC_KEY, key[:]), change)))
	return err
}

func addressFamily(address netip.Addr) []byte {
	if address.Is6() {
		return nl.Uint16Attr(unix.AF_INET6)
	}
	return nl.Uint16Attr(unix.AF_INET)
}

// socketAddress returns a struct sockaddr_in or sockaddr_in6.
func socketAddress(endpoint netip.AddrPort) []byte {
	head := binary.BigEndian.AppendUint16(addressFamily(endpoint.Addr()), endpoint.Port())
	if endpoint.Addr().Is6() {
		return slices.Concat(head, make([]byte, 4), endpoint.Addr().AsSlice(), make([]byte, 4))
	}
	return slices.Concat(head, endpoint.Addr().AsSlice(), make([]byte, 8))
}

func parseSocketAddress(raw []byte) netip.AddrPort {
	switch len(raw) {
	case unix.SizeofSockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte(raw[4:])), binary.BigEndian.Uint16(raw[2:]))
	case unix.SizeofSockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16([16]byte(raw[8:])), binary.BigEndian.Uint16(raw[2:]))
	}
	return netip.AddrPort{}
}
