// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

// checkTimeout limits the check of one cluster.
const checkTimeout = 10 * time.Second

// Checker checks clusters from the process of the controllers. Its errors are for the user of slipway move.
type Checker struct {
	Enabled map[Provider]bool
	Docker  *containers.Connector
	// CountSnapshots counts the snapshots of a cluster in the folder of a policy.
	CountSnapshots func(ctx context.Context, folder string, cluster types.NamespacedName) (int, error)
}

// Check returns the reason why this process cannot take over a cluster.
func (c Checker) Check(ctx context.Context, question Question) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	switch provider := question.Provider; {
	case provider == Memory && !c.Enabled[provider]:
		return fmt.Errorf("the provider %s is off in the target; start its controllers with --in-memory-clusters, and without %[1]s in --disable", provider)
	case provider != "" && !c.Enabled[provider]:
		return fmt.Errorf("the provider %s is off in the target; install its kinds, and start the controllers without %[1]s in --disable", provider)
	case provider == Docker:
		// This is first, because it also opens the way to the cluster's network.
		if err := c.checkEngine(ctx, question); err != nil {
			return fmt.Errorf("the target's controllers cannot manage its containers: %w", err)
		}
	}
	if question.Listener != "" && dial(ctx, question.Listener) == nil {
		return fmt.Errorf("its endpoint %s is in use, so %w", question.Listener, errManaged)
	}
	if err := checkEndpoint(ctx, question); err != nil || question.Needs == nil {
		return err
	}
	if err := cmp.Or(c.checkStore(ctx, question), checkBundles(question.Needs.Bundles), checkServers(ctx, question.Needs.SSHServers)); err != nil {
		return fmt.Errorf("%w; %s", err, needs.Override)
	}
	return nil
}

var errManaged = errors.New("another management cluster has it; move it from there, or, if that one is lost, import it paused with --force")

func checkEndpoint(ctx context.Context, question Question) error {
	if question.Endpoint == "" {
		return nil
	}
	try := func(address string) error {
		return connect(ctx, "https://"+address, proxies.ForServer("https://"+address))
	}
	if err := try(question.Endpoint); err != nil && !slices.ContainsFunc(question.Substitutes, func(other string) bool { return try(other) == nil }) {
		return fmt.Errorf("the target's controllers do not reach its endpoint %s: %w; check routes, firewalls, and their HTTPS_PROXY and NO_PROXY",
			question.Endpoint, err)
	}
	return nil
}

func (c Checker) checkEngine(ctx context.Context, question Question) error {
	own, err := c.Docker.Client(ctx)
	if err != nil {
		return err
	}
	if err := own.CheckOwner(ctx); err != nil || !question.LoadBalancer {
		return err
	}
	creator, key := own.For(question.ManagementID), containers.Key{Namespace: question.Namespace, Name: question.Name}
	balancer, err := creator.LoadBalancer(ctx, key)
	if err == nil && balancer.Exists && question.Unmanaged {
		var custody containers.Custody
		if custody, err = creator.Custody(ctx, key); !custody.Moving && len(custody.Others) > 0 {
			err = cmp.Or(err, errManaged)
		}
	}
	if err != nil || balancer.Exists {
		return err
	}
	return fmt.Errorf("their engine at %s does not have the cluster's load balancer; give them the engine of the source", own.Engine().Host)
}

// connect returns nil if a server accepts a connection, through its proxy if it has one. It stops when the TLS handshake with the
// server begins: the cluster's certificate authority is still in the source, and an API server that is down prevents no move.
func connect(ctx context.Context, server string, proxy proxies.Func) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var handshakesLeft atomic.Int32
	handshakesLeft.Store(1)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{TLSHandshakeStart: func() {
		if handshakesLeft.Add(-1) == 0 {
			cancel()
		}
	}})
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, server, nil)
	if err != nil {
		return err
	}
	if proxy != nil {
		if address, err := proxy(request); err == nil && address != nil && address.Scheme == "https" {
			handshakesLeft.Add(1)
		}
	}
	transport := &http.Transport{Proxy: proxy, DisableKeepAlives: true, TLSHandshakeTimeout: checkTimeout}
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(request)
	if err == nil {
		_ = response.Body.Close()
	}
	if handshakesLeft.Load() <= 0 {
		return nil
	}
	return err
}
