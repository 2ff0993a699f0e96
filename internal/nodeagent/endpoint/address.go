// SPDX-License-Identifier: Apache-2.0

package endpoint

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// lifetime is the time after which the kernel removes the address of a dead agent. It is long enough for an agent on a busy machine.
const lifetime = 10 * time.Second

// Config describes the endpoint on one control plane.
type Config struct {
	// Node is the host's own address. The virtual IP belongs on the same interface.
	Node netip.Addr
	// Address is the virtual IP, and Port the port of the API server.
	Address netip.Addr
	Port    uint16
}

// uplink is the interface with the node's address.
type uplink struct {
	index int
	name  string
	mac   mac
}

// addresses returns the host's addresses in the kernel's order.
func addresses() (list []netlink.Addr, err error) {
	for range 5 {
		if list, err = netlink.AddrList(nil, netlink.FAMILY_ALL); !errors.Is(err, netlink.ErrDumpInterrupted) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	return list, nil
}

func (c Config) isNode(a netlink.Addr) bool { return a.IP.Equal(c.Node.AsSlice()) }

// isVirtual is false for a permanent address or one with a subnet, which an administrator has configured.
func (c Config) isVirtual(a netlink.Addr) bool {
	ones, _ := a.Mask.Size()
	return a.IP.Equal(c.Address.AsSlice()) && ones == 32 && a.Flags&unix.IFA_F_PERMANENT == 0
}

func (c Config) findUplink() (uplink, error) {
	list, err := addresses()
	if err != nil {
		return uplink{}, err
	}
	i := slices.IndexFunc(list, c.isNode)
	if i < 0 {
		return uplink{}, fmt.Errorf("no interface has the node's address %s", c.Node)
	}
	link, err := netlink.LinkByIndex(list[i].LinkIndex)
	if err != nil {
		return uplink{}, fmt.Errorf("find the interface of %s: %w", c.Node, err)
	}
	a := link.Attrs()
	if len(a.HardwareAddr) != len(mac{}) || a.RawFlags&unix.IFF_NOARP != 0 {
		return uplink{}, fmt.Errorf("interface %s has no ARP, which a virtual IP needs; use a load balancer as the endpoint", a.Name)
	}
	return uplink{a.Index, a.Name, mac(a.HardwareAddr)}, nil
}

// Check returns an error if this host cannot hold the address.
func (c Config) Check() error {
	_, err := c.findUplink()
	return err
}

// ensure adds the address, or renews its lifetime if less than renewBelow is left. As a /32 after the node's address, it is never the
// kernel's choice for the source of a connection to another machine.
func (c Config) ensure(u uplink, lifetime, renewBelow time.Duration) error {
	list, err := addresses()
	if err != nil {
		return err
	}
	node := slices.IndexFunc(list, func(a netlink.Addr) bool { return c.isNode(a) && a.LinkIndex == u.index })
	if node < 0 {
		return fmt.Errorf("interface %s has lost the node's address %s", u.name, c.Node)
	}
	switch virtual := slices.IndexFunc(list, c.isVirtual); {
	case virtual < 0:
	case virtual < node && c.Node.Is4() && list[node].Flags&unix.IFA_F_SECONDARY == 0:
		if _, err := c.Remove(); err != nil {
			return err
		}
	case time.Duration(list[virtual].ValidLft)*time.Second >= renewBelow:
		return nil
	}
	seconds := int(lifetime.Seconds())
	address := &netlink.Addr{IPNet: &net.IPNet{IP: c.Address.AsSlice(), Mask: net.CIDRMask(32, 32)}, ValidLft: seconds, PreferedLft: seconds}
	if err := netlink.AddrReplace(linkAt(u.index), address); err != nil {
		return fmt.Errorf("add %s to %s: %w", c.Address, u.name, err)
	}
	return nil
}

// Remove removes the virtual IP, and reports whether this host had it.
func (c Config) Remove() (had bool, err error) {
	list, err := addresses()
	for _, a := range list {
		if !c.isVirtual(a) {
			continue
		}
		had = true
		if err := netlink.AddrDel(linkAt(a.LinkIndex), &netlink.Addr{IPNet: a.IPNet}); err != nil && !errors.Is(err, unix.EADDRNOTAVAIL) {
			return true, fmt.Errorf("remove %s: %w", c.Address, err)
		}
	}
	return had, err
}

// release removes the address, and asks a successor to take it at once.
func (c Config) release(w *wire) error {
	had, err := c.Remove()
	if had && err == nil {
		_ = w.send(released) // without the message, the others notice the silence
	}
	return err
}

func linkAt(index int) netlink.Link {
	return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: index}}
}

// isLocal reports whether an interface of this host has a MAC address. Linux answers on all interfaces for all its addresses.
func isLocal(m mac) bool {
	links, _ := net.Interfaces()
	return slices.ContainsFunc(links, func(l net.Interface) bool { return slices.Equal(l.HardwareAddr, m[:]) })
}
