// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"golang.org/x/crypto/ssh"
)

// Hide leaves this machine no way to some hosts and to the virtual IP but through a jump host. It gives their addresses a wrong neighbor
// on the network's bridge, so the change ends with that bridge. Users of an application still reach SecondVirtualIP.
func (n *Network) Hide(ctx context.Context, jump *Host, hosts ...*Host) error {
	const script = `for a; do ip neigh replace $a lladdr 02:00:00:00:00:01 nud permanent dev "$(ip -o address show to $0 | cut -d ' ' -f 2)"; done`
	arguments := []string{"run", "--rm", "--pull=never", "--label", n.label(), "--network=host", "--userns=host", "--cap-add=NET_ADMIN", image,
		"sh", "-ec", script, n.address(1), n.VirtualIP()}
	for _, host := range hosts {
		arguments = append(arguments, host.Address)
	}
	n.gate = jump
	return dockerAll(ctx, arguments)
}

// Dial connects to an address of the network, also a hidden one.
func (n *Network) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	// With this source address, no request leaves the machine after the network is removed.
	direct := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(n.address(1))}}
	if host, _, _ := net.SplitHostPort(address); n.gate == nil || host == n.gate.Address || host == n.SecondVirtualIP() {
		return direct.DialContext(ctx, network, address)
	}
	n.gateMutex.Lock()
	defer n.gateMutex.Unlock()
	if n.gateClient == nil {
		key, _ := os.ReadFile(n.KeyFile) // the parser reports an empty key
		signer, err := ssh.ParsePrivateKey(key)
		if err != nil {
			return nil, err
		}
		config := &ssh.ClientConfig{User: User, Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: ssh.InsecureIgnoreHostKey(), Timeout: time.Second}
		if n.gateClient, err = ssh.Dial(network, n.gate.Address+":22", config); err != nil {
			return nil, err
		}
	}
	conn, err := n.gateClient.DialContext(ctx, network, address)
	if _, refused := errors.AsType[*ssh.OpenChannelError](err); err != nil && !refused {
		_ = n.gateClient.Close()
		n.gateClient = nil
	}
	return conn, err
}
