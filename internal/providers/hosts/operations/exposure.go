// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// listenersScript prints the listening TCP sockets. The kernel has their addresses; only the names of their programs need ss.
const listenersScript = `exec 2>/dev/null
sed -n 's/^ *[0-9]*: \([0-9A-F]*:[0-9A-F]*\) [0-9A-F:]* 0A .*/socket=\1/p' "$root/proc/net/tcp" "$root/proc/net/tcp6"
ss -ltnp | sed 's/^/program=/'
echo end=`

// answerTimeout allows for a lost packet. portsAtOnce limits the open files.
const answerTimeout, portsAtOnce = 2 * time.Second, 500

var (
	// onLoopback matches the addresses of /proc/net/tcp and tcp6, whose words are little-endian.
	onLoopback = regexp.MustCompile(`^((0{16}FFFF0000)?.{6}7F|0{24}01000000):`)
	// programLine has the local address, its port, and the first program.
	programLine = regexp.MustCompile(`^LISTEN +\d+ +\d+ +(\S+):(\d+) .*?users:\(\("([^"]+)"`)
)

// ExposureProber is a Reader whose hosts have a network. Client implements it.
type ExposureProber interface {
	// Listeners returns the program for each TCP port on which a host listens, other than on loopback. Unknown names are empty.
	Listeners(ctx context.Context, host *hostsv1.Host) (map[int32]string, error)
	// Answering returns the TCP ports that accept a connection at the address of a Host, on the way that SSH takes.
	Answering(ctx context.Context, host *hostsv1.Host, ports []int32) ([]int32, error)
}

var _ ExposureProber = (*Client)(nil)

// Listeners implements ExposureProber.
func (c *Client) Listeners(ctx context.Context, host *hostsv1.Host) (map[int32]string, error) {
	node, err := c.nodeOf(ctx, host)
	if err != nil {
		return nil, err
	}
	found, err := read(ctx, node, listenersScript)
	return listenersOf(found), err
}

func listenersOf(r report) map[int32]string {
	programs := map[int32]string{}
	for _, socket := range r["socket"] {
		_, digits, _ := strings.Cut(socket, ":")
		if port, err := strconv.ParseUint(digits, 16, 16); err == nil && !onLoopback.MatchString(socket) {
			programs[int32(port)] = ""
		}
	}
	for _, line := range r["program"] {
		match := programLine.FindStringSubmatch(line)
		if match == nil || loopback.MatchString(strings.TrimPrefix(match[1], "[")) {
			continue
		}
		port, _ := strconv.ParseUint(match[2], 10, 16) // no socket has port 0
		if _, listens := programs[int32(port)]; listens {
			programs[int32(port)] = match[3]
		}
	}
	return programs
}

// Answering implements ExposureProber.
func (c *Client) Answering(ctx context.Context, host *hostsv1.Host, ports []int32) (open []int32, _ error) {
	target, err := c.target(ctx, host.Namespace, OnHost(plan.Ref{}, host))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	addresses := []string{host.Spec.Address}
	if host.Spec.Jump == nil {
		addresses, _ = net.DefaultResolver.LookupHost(ctx, host.Spec.Address) // each attempt reports a name without an address
	}
	if slices.ContainsFunc(addresses, func(text string) bool {
		address, _ := netip.ParseAddr(text)
		return text == "localhost" || address.IsLoopback()
	}) {
		return nil, errors.New("the address is on loopback, whose other ports may belong to another machine")
	}
	for chunk := range slices.Chunk(ports, portsAtOnce) {
		answered, err := c.pool.Answering(ctx, target, chunk, answerTimeout)
		open = append(open, answered...)
		if err != nil {
			return open, err
		}
	}
	return open, nil
}
