// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"net/http"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/test/eventually"
)

// fakeClusterCache has one Cluster until deleteCluster is called. It sends no watch events.
type fakeClusterCache struct {
	cache.Cache
	mu      sync.Mutex
	deleted bool
}

func (c *fakeClusterCache) deleteCluster() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deleted = true
}

func (c *fakeClusterCache) Get(_ context.Context, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.deleted || key != demo {
		return apierrors.NewNotFound(schema.GroupResource{Resource: "clusters"}, key.Name)
	}
	return nil
}

// connectionsWithClusterCache returns Connections that get no delete events.
func connectionsWithClusterCache(t *testing.T, secrets *secretStore, clusters *fakeClusterCache) (*Connections, <-chan engine.WorkloadEvent) {
	t.Helper()
	c := New(Options{Secrets: secrets, Clusters: clusters, Log: logr.Discard()})
	c.timing = fastTiming
	t.Cleanup(c.close)
	return c, c.Subscribe(t.Context())
}

func connectionCount(c *Connections) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.byCluster)
}

// The connection ends with its Cluster even if the user's kubeconfig still exists and the server still answers.
func TestConnectionEndsWithCluster(t *testing.T) {
	for name, down := range map[string]int{"working server": 0, "failing server": http.StatusInternalServerError} {
		t.Run(name, func(t *testing.T) {
			server, store, clusters := newFakeAPIServer(t), &secretStore{}, &fakeClusterCache{}
			store.set("demo-kubeconfig", server.kubeconfig(t, nil))
			c, events := connectionsWithClusterCache(t, store, clusters)
			awaitEvent(t, events, "connected", isConnected(c))
			server.setReadyzStatus(down)
			clusters.deleteCluster()
			awaitEvent(t, events, "the connection is closed", func() bool { return connectionCount(c) == 0 })
		})
	}
}

// A reconcile that read the Cluster before its deletion may request the connection afterwards.
func TestNoConnectionToDeletedCluster(t *testing.T) {
	server, store, clusters := newFakeAPIServer(t), &secretStore{}, &fakeClusterCache{}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	clusters.deleteCluster()
	c, events := connectionsWithClusterCache(t, store, clusters)
	if isConnected(c)() {
		t.Error("connected to a deleted Cluster")
	}
	eventually.True(t, "the connection is dropped", func() bool { return connectionCount(c) == 0 })
	select {
	case event := <-events:
		t.Errorf("event %+v triggers another reconcile", event)
	default:
	}
}

// Attempts for a cluster that was never reached end too.
func TestConnectAttemptsEndWithCluster(t *testing.T) {
	server, store, clusters := newFakeAPIServer(t), &secretStore{}, &fakeClusterCache{}
	store.set("demo-kubeconfig", server.kubeconfig(t, nil))
	server.setReadyzStatus(http.StatusInternalServerError)
	c, events := connectionsWithClusterCache(t, store, clusters)
	awaitEvent(t, events, "the error is reported", disconnectedWith(c, "500"))
	clusters.deleteCluster()
	eventually.True(t, "the attempts end", func() bool { return connectionCount(c) == 0 })
}
