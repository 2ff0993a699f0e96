// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// JoinProber is a Reader whose hosts have a network. Client implements it.
type JoinProber interface {
	// TryJoin returns the passages of a trial on which no packet arrives. Both Hosts have a claim. An error proves nothing about the ports.
	TryJoin(ctx context.Context, own, peer *hostsv1.Host, trial hosts.JoinTrial) ([]hosts.Passage, error)
}

// A port is closed after joinRounds packets, each of which has had joinRound to arrive.
const joinRounds, joinRound = 8, 400 * time.Millisecond

// TryJoin implements JoinProber.
func (c *Client) TryJoin(ctx context.Context, own, peer *hostsv1.Host, trial hosts.JoinTrial) ([]hosts.Passage, error) {
	on := func(host *hostsv1.Host) agentRunner {
		return func(ctx context.Context, call access.Call) error {
			on := OnHost(plan.Ref{}, host)
			target, err := c.target(ctx, host.Namespace, on)
			if err != nil {
				return err
			}
			return c.Agent.Run(ctx, c.through(target, on.ClaimID, heldScript), call)
		}
	}
	return tryJoin(ctx, on(own), on(peer), trial)
}

type agentRunner func(context.Context, access.Call) error

// trialSide is the agent on one Host of a trial.
type trialSide struct {
	address netip.Addr
	// ready gets the connection when the agent listens, and sent a value for each line that it has carried out.
	ready chan net.Conn
	sent  chan struct{}
	heard sync.Map
}

// startSide ends the whole trial when its agent ends, because the silence of that side would then look like a closed port.
func startSide(ctx context.Context, end context.CancelCauseFunc, run agentRunner, of hosts.Side, arrived chan<- struct{}) *trialSide {
	side := &trialSide{address: of.Address.Addr(), ready: make(chan net.Conn, 1), sent: make(chan struct{}, 1)}
	talk := func(conn net.Conn) {
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		for lines, count := bufio.NewScanner(conn), 0; count < 1<<17 && lines.Scan(); count++ {
			switch line := lines.Text(); line {
			case protocol.PortsListening:
				offer(side.ready, conn)
			case protocol.PortsSent:
				offer(side.sent, struct{}{})
			default:
				side.heard.Store(fmt.Sprintf("%.16s", line), true)
				offer(arrived, struct{}{})
			}
		}
	}
	go func() {
		err := run(ctx, access.Call{Args: []string{"ports", side.address.String()}, Talk: talk, Limit: trialTimeout})
		end(fmt.Errorf("the agent on Host %s has ended: %w", of.Host, err))
	}()
	return side
}

func offer[T any](to chan<- T, value T) {
	select {
	case to <- value:
	default:
	}
}

func receive[T any](ctx context.Context, from <-chan T) (value T) {
	select {
	case value = <-from:
	case <-ctx.Done():
	}
	return value
}

func tryJoin(ctx context.Context, runOwn, runPeer agentRunner, trial hosts.JoinTrial) ([]hosts.Passage, error) {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	arrived := make(chan struct{}, 1)
	// The key of a side is Passage.Inbound of the packets that it receives.
	sides := map[bool]*trialSide{true: startSide(ctx, end, runOwn, trial.Own, arrived), false: startSide(ctx, end, runPeer, trial.Peer, arrived)}
	conns := map[bool]net.Conn{true: receive(ctx, sides[true].ready), false: receive(ctx, sides[false].ready)}
	missing := func() []hosts.Passage {
		return slices.DeleteFunc(slices.Clone(trial.Tried), func(p hosts.Passage) bool {
			_, heard := sides[p.Inbound].heard.Load(fmt.Sprintf("%s/%d", p.Protocol, p.Port))
			return heard
		})
	}
	for round := 0; round < joinRounds && len(missing()) > 0 && ctx.Err() == nil; round++ {
		targets := map[bool][]string{}
		for _, p := range missing() {
			network := p.Protocol
			if p.Mirrored() {
				network = protocol.MirroredUDP
			}
			targets[!p.Inbound] = append(targets[!p.Inbound], fmt.Sprintf("%s/%s:%d", network, sides[p.Inbound].address, p.Port))
		}
		for key, conn := range conns {
			_, _ = fmt.Fprintln(conn, strings.Join(targets[key], " ")) // a failure ends the agent
		}
		for _, side := range sides { // so a host that stalls prolongs the round
			receive(ctx, side.sent)
		}
		pause, cancel := context.WithTimeout(ctx, joinRound)
		for len(missing()) > 0 && pause.Err() == nil {
			receive(pause, arrived)
		}
		cancel()
	}
	return missing(), context.Cause(ctx)
}
