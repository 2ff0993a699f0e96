// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

// listenScript listens at its arguments until its input ends, and at most for 15 seconds. Without a listener, a port that a firewall
// rejects looks like an open one. It succeeds only if it listened to the end. Inspections and claims wait for its lock.
const listenScript = `exec 9<"$root/var/lib"
flock -w 5 9 && [ ! -e "$dir/claim" ] || exit 1
export SYSTEMD_LOG_TARGET=console SYSTEMD_LOG_LEVEL=info
timeout 15 systemd-socket-activate "$@" /bin/sleep 15 2>&1 &
timeout 14 cat; ended=$?
kill $! || ended=1
wait
exit $ended`

// connectScript has the arguments address and ports, such as 80 or udp/53. Three seconds allow for a lost packet.
const connectScript = `command -v bash >/dev/null && command -v timeout >/dev/null || exit
address=$1; shift
for port; do
  timeout 3 bash -c 'case $1 in udp/*) echo >"/dev/udp/$0/${1#*/}" ;; *) : <"/dev/tcp/$0/$1" && echo "open=$1" ;; esac' "$address" "$port" 2>/dev/null &
done
wait
echo end=`

// Two trials fit into the minute for which slipway host check waits.
const connectTimeout, peerTimeout, trialTimeout = 3 * time.Second, 8 * time.Second, 20 * time.Second

// TryPorts implements PortProber.
func (c *Client) TryPorts(ctx context.Context, host *hostsv1.Host, facts hosts.Facts, peers []hostsv1.Host) []hosts.PortTrial {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	address, ports := hosts.NodeAddress(facts.System).Addr(), []int{2379, 2380, 6443, 10250}
	if facts.Installed { // only control planes need to reach etcd
		ports = []int{6443, 10250}
	}
	if len(facts.Admitted) > 0 && len(peers) == 0 { // the others are closed on purpose
		ports = []int{6443}
	}
	filtered := !facts.Installed && len(facts.Chains) > 0 && len(peers) > 0
	if filtered {
		ports = []int{2379, 2380, 6443, 7947, 10250, 10280}
	}
	ports = slices.DeleteFunc(ports, func(port int) bool { return slices.Contains(facts.Ports, port) != facts.Installed })
	target, err := c.target(ctx, host.Namespace, OnHost(plan.Ref{}, host))
	if err != nil || !address.IsValid() || facts.AddressLost || len(ports) == 0 {
		return nil
	}
	try := func() []hosts.PortTrial {
		if len(peers) == 0 {
			return c.tryFromOutside(ctx, target, address, ports)
		}
		return inParallel(peers, func(peer hostsv1.Host) []hosts.PortTrial {
			return c.tryFrom(ctx, &peer, address, ports, int(host.Spec.Port))
		})
	}
	if facts.Installed {
		return try()
	}
	var trials []hosts.PortTrial
	if _, listened := whileListening(ctx, c.pool.Node(target), address, ports, func() { trials = try() }); !listened {
		return nil
	}
	for i := 0; filtered && i < len(trials); i++ {
		peer := &peers[slices.IndexFunc(peers, func(peer hostsv1.Host) bool { return peer.Name == trials[i].From })]
		trials[i].ClosedUDP = c.tryUDP(ctx, c.pool.Node(target), peer, address)
	}
	return trials
}

// tryUDP returns the closed ports of the load balancer and the tunnel. A listener reports only its first packet, so each port has its own.
func (c *Client) tryUDP(ctx context.Context, listener remote.Node, peer *hostsv1.Host, address netip.Addr) (closed []int) {
	sender, err := c.nodeOf(ctx, peer)
	for _, port := range []int{7947, 8483} {
		if err != nil {
			break
		}
		heard, listened := whileListening(ctx, listener, address, []int{port}, func() {
			name := fmt.Sprint("udp/", port)
			_, err = run(ctx, sender, hostsv1.HostUnreachableReason, connectScript, nil, address.String(), name, name, name)
			time.Sleep(300 * time.Millisecond) // for the packets' way
		}, "--datagram")
		if listened && !heard && err == nil {
			closed = append(closed, port)
		}
	}
	return closed
}

func whileListening(ctx context.Context, node remote.Node, address netip.Addr, ports []int, try func(), flags ...string) (heard, whole bool) {
	argv := append([]string{"/bin/sh", "-c", prologue + listenScript, "sh"}, flags...)
	for _, port := range ports {
		argv = append(argv, "--listen="+netip.AddrPortFrom(address, uint16(port)).String())
	}
	stdin, stop := io.Pipe()
	output, stdout := io.Pipe()
	listened := make(chan bool, 1)
	go func() {
		_, code, err := node.Stream(ctx, argv, stdin, stdout)
		_ = stdout.Close()
		listened <- err == nil && code == 0
	}()
	open := 0
	for lines := bufio.NewScanner(output); open < len(ports) && lines.Scan() && strings.HasPrefix(lines.Text(), "Listening on"); {
		open++
	}
	rest := make(chan []byte, 1)
	go func() {
		text, _ := io.ReadAll(io.LimitReader(output, 1<<12))
		_, _ = io.Copy(io.Discard, output)
		rest <- text
	}()
	if open == len(ports) {
		try()
	}
	_ = stop.Close()
	return bytes.Contains(<-rest, []byte("Communication attempt")), <-listened && open == len(ports)
}

func (c *Client) tryFrom(ctx context.Context, peer *hostsv1.Host, address netip.Addr, ports []int, sshPort int) []hosts.PortTrial {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	node, err := c.nodeOf(ctx, peer)
	if err != nil {
		return nil
	}
	closedOf := func(ports ...int) ([]int, error) {
		arguments := []string{address.String()}
		for _, port := range ports {
			arguments = append(arguments, strconv.Itoa(port))
		}
		output, err := run(ctx, node, hostsv1.HostUnreachableReason, connectScript, nil, arguments...)
		if err != nil {
			return nil, err
		}
		found, err := parseReport(output)
		return slices.DeleteFunc(slices.Clone(ports), func(port int) bool { return slices.Contains(found["open"], strconv.Itoa(port)) }), err
	}
	closed, err := closedOf(ports...)
	if err != nil {
		return nil
	}
	trial := hosts.PortTrial{From: peer.Name, Closed: closed, Reached: len(closed) < len(ports)}
	if !trial.Reached { // only then, because sshd logs each connection without a login
		closed, err = closedOf(sshPort)
		trial.Reached = err == nil && len(closed) == 0
	}
	return []hosts.PortTrial{trial}
}

// tryFromOutside needs SSH to go to the node's own address. Behind NAT, that address may belong to another machine here.
func (c *Client) tryFromOutside(ctx context.Context, target remote.Target, address netip.Addr, ports []int) []hosts.PortTrial {
	if known, _ := net.DefaultResolver.LookupHost(ctx, target.Server.Address); !slices.Contains(known, address.String()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return []hosts.PortTrial{{Reached: true, Closed: inParallel(ports, func(port int) []int {
		if c.pool.Blocked(ctx, target, netip.AddrPortFrom(address, uint16(port))) {
			return []int{port}
		}
		return nil
	})}}
}

// inParallel joins the results in the order of the items.
func inParallel[Item, Result any](items []Item, do func(Item) []Result) []Result {
	results := make([][]Result, len(items))
	var group sync.WaitGroup
	for i, item := range items {
		group.Go(func() { results[i] = do(item) })
	}
	group.Wait()
	return slices.Concat(results...)
}
