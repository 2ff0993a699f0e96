// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// endpointClusterCache has one Cluster whose endpoint may change.
type endpointClusterCache struct {
	fakeClusterCache
	port atomic.Int32
}

func (p *endpointClusterCache) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if err := p.fakeClusterCache.Get(ctx, key, object, options...); err != nil {
		return err
	}
	object.(*clusterv1.Cluster).Spec.ControlPlaneEndpoint = clusterv1.APIEndpoint{Host: "demo", Port: p.port.Load()}
	return nil
}

// Connections switch to a new endpoint even if the old one still answers. Otherwise an unreachable new endpoint
// would stay unnoticed until the next restart.
func TestConnectionFollowsTheEndpoint(t *testing.T) {
	before, after, store, clusters := newFakeAPIServer(t), newFakeAPIServer(t), &secretStore{}, &endpointClusterCache{}
	clusters.port.Store(1)
	store.set("demo-kubeconfig", before.kubeconfig(t, nil))
	c := New(Options{Secrets: store, Clusters: clusters, Log: logr.Discard()})
	c.timing = fastTiming
	t.Cleanup(c.close)
	events := c.Subscribe(t.Context())
	awaitEvent(t, events, "connected", isConnected(c))

	after.setReadyzStatus(http.StatusServiceUnavailable)
	clusters.port.Store(2)
	store.set("demo-kubeconfig", after.kubeconfig(t, nil))
	awaitEvent(t, events, "the new endpoint is tried", func() bool { probe := c.Probe(demo); return probe.EndpointChanged && !probe.Connected })

	after.setReadyzStatus(0)
	awaitEvent(t, events, "connected to the new endpoint", func() bool { probe := c.Probe(demo); return probe.Connected && !probe.EndpointChanged })
}

// The endpoint may change during the first attempt; the kubeconfig changes a moment later.
func TestEndpointChangesWhileConnecting(t *testing.T) {
	before, after, store, clusters := newFakeAPIServer(t), newFakeAPIServer(t), &secretStore{}, &endpointClusterCache{}
	before.setReadyzStatus(http.StatusServiceUnavailable)
	clusters.port.Store(1)
	store.set("demo-kubeconfig", before.kubeconfig(t, nil))
	c := New(Options{Secrets: store, Clusters: clusters, Log: logr.Discard()})
	c.timing = fastTiming
	t.Cleanup(c.close)
	events := c.Subscribe(t.Context())
	awaitEvent(t, events, "the first endpoint is tried", disconnectedWith(c, "503"))

	clusters.port.Store(2)
	before.setReadyzStatus(0)
	awaitEvent(t, events, "connected", isConnected(c))

	after.setReadyzStatus(http.StatusServiceUnavailable)
	store.set("demo-kubeconfig", after.kubeconfig(t, nil))
	awaitEvent(t, events, "the new endpoint is tried", func() bool { probe := c.Probe(demo); return probe.EndpointChanged && !probe.Connected })
}
