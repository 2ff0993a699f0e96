// SPDX-License-Identifier: Apache-2.0

package netstate

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const wireGuardDevice = "slipway-wg"

// wireGuardSocket exists if the host runs the device with wireguard-go.
const wireGuardSocket = "/run/wireguard/" + wireGuardDevice + ".sock"

// removeWireGuard deletes the kernel's device. One of wireguard-go belongs to the host, and only loses its key, peers and addresses.
func removeWireGuard() error {
	link, err := netlink.LinkByName(wireGuardDevice)
	switch {
	case errors.As(err, &netlink.LinkNotFoundError{}):
		return nil
	case err != nil:
	case link.Type() == "wireguard":
		err = netlink.LinkDel(link)
	default:
		err = emptyWireGuard(link)
	}
	if err != nil {
		return fmt.Errorf("clean interface %s: %w", wireGuardDevice, err)
	}
	return nil
}

func emptyWireGuard(link netlink.Link) error {
	addresses, err := dump(func() ([]netlink.Addr, error) { return netlink.AddrList(link, netlink.FAMILY_ALL) })
	addresses = slices.DeleteFunc(addresses, func(a netlink.Addr) bool { return a.IP.IsLinkLocalUnicast() })
	if len(addresses) > 0 {
		err = errors.Join(err, netlink.LinkSetDown(link))
	}
	for _, address := range addresses {
		if failure := netlink.AddrDel(link, &address); !errors.Is(failure, unix.EADDRNOTAVAIL) { // a link that is down has no IPv6 addresses
			err = errors.Join(err, failure)
		}
	}
	conn, unanswered := net.DialTimeout("unix", wireGuardSocket, 10*time.Second)
	if unanswered != nil { // then the Pod network's agent could not give it a key either
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, unsent := fmt.Fprintf(conn, "set=1\nreplace_peers=true\nprivate_key=%s\nlisten_port=0\n\n", strings.Repeat("0", 64))
	const success = "errno=0\n"
	answer := make([]byte, len(success))
	_, unread := io.ReadFull(conn, answer)
	if string(answer) != success {
		return errors.Join(fmt.Errorf("wireguard-go answers %q; restart it", answer), err, unsent, unread)
	}
	return err
}

// removeRoutingRules removes the guard of an encrypted Pod network.
func removeRoutingRules() error {
	rules, _ := dump(func() ([]netlink.Rule, error) { return netlink.RuleList(netlink.FAMILY_ALL) }) // the kernel may lack policy routing
	for _, rule := range rules {
		if netlink.RouteProtocol(rule.Protocol) != routeProtocols[0] {
			continue
		}
		if err := netlink.RuleDel(&rule); err != nil && !errors.Is(err, unix.ENOENT) {
			return fmt.Errorf("delete the routing rule for %s: %w", rule.Dst, err)
		}
	}
	return nil
}
