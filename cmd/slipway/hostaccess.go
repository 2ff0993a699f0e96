// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/providers/access"
	hosts "github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/providers/hosts/tunnel"
)

func nodeAgent() access.Agent {
	return access.Agent{Version: nodeimage.AgentVersion(), Find: nodeimage.FindAgent}
}

func newHostsClient(ctx context.Context, secrets client.Reader) *hosts.Client {
	pool := remote.NewPool()
	context.AfterFunc(ctx, pool.Close)
	c := hosts.NewClient(pool, secrets)
	c.Agent = nodeAgent()
	return c
}

// newTunnels has SSH connections of its own, so that uploads delay no probes.
func newTunnels(ctx context.Context, objects, secrets client.Reader) engine.Router {
	return tunnel.New(ctx, objects, newHostsClient(ctx, secrets).Dial)
}
