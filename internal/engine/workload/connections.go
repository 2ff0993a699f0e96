// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// Options are the dependencies of Connections.
type Options struct {
	// Router may be nil.
	Router engine.Router
	// Secrets reads Secrets with kubeconfigs and etcd CAs by name from the management cluster's API server. It
	// needs neither list nor watch.
	Secrets client.Reader
	// Clusters is the management cluster's cache. Connections of deleted Clusters are closed; without a cache,
	// only Forget closes them.
	Clusters cache.Cache
	// Log receives connects and disconnects.
	Log logr.Logger
}

// Connections manages the connections to workload clusters. It implements engine.Workloads. All methods are
// safe for concurrent use, also before Start.
type Connections struct {
	options Options
	timing  timing
	events  *broadcaster
	// newPodDialer is newPortForwarder except in tests.
	newPodDialer func(*rest.Config) (podDialer, error)
	// openEtcdClients counts the connections to etcd members of all clusters, except the keptEtcdClients of settled ones.
	openEtcdClients, keptEtcdClients atomic.Int64

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu        sync.Mutex
	byCluster map[engine.Key]*connection
}

var (
	_ engine.Workloads = (*Connections)(nil)
	_ manager.Runnable = (*Connections)(nil)
)

// New returns Connections without any connection. Add it to the manager, or call Start, to close all
// connections with the process.
func New(options Options) *Connections {
	live, end := context.WithCancel(context.Background())
	return &Connections{
		options: options, timing: defaultTiming, events: newBroadcaster(), newPodDialer: newPortForwarder, ctx: live, cancel: end,
		byCluster: map[engine.Key]*connection{},
	}
}

// Start closes connections of deleted Clusters until the context ends. Then it closes all connections and
// returns.
func (c *Connections) Start(ctx context.Context) error {
	defer c.close()
	if c.options.Clusters != nil {
		informer, err := c.options.Clusters.GetInformer(ctx, &clusterv1.Cluster{})
		if err != nil {
			return fmt.Errorf("watch Clusters: %w", err)
		}
		registration, err := informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{DeleteFunc: func(object any) {
			if missed, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
				object = missed.Obj
			}
			if cluster, ok := object.(*clusterv1.Cluster); ok {
				c.Forget(client.ObjectKeyFromObject(cluster))
			}
		}})
		if err != nil {
			return fmt.Errorf("watch Clusters: %w", err)
		}
		defer func() {
			if err := informer.RemoveEventHandler(registration); err != nil {
				c.options.Log.Error(err, "cannot stop watching Clusters")
			}
		}()
	}
	<-ctx.Done()
	return nil
}

func (c *Connections) close() {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.running.Wait()
}

// Reader reads Nodes (typed) from a cache and everything else from the API server. The error is
// engine.ErrNotConnected with its cause if there is no connection or its last probe failed.
func (c *Connections) Reader(_ context.Context, cluster engine.Key) (client.Reader, error) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil, err
	}
	return reader{Reader: link.client, nodes: link.nodes}, nil
}

// Writer writes to the cluster and reads from its API server. A write to a Node returns when the Node cache
// shows it, or after two seconds. Errors are as for Reader.
func (c *Connections) Writer(_ context.Context, cluster engine.Key) (client.Client, error) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil, err
	}
	return writer{Client: link.client, nodes: link.nodes}, nil
}

// Probe returns the state of the connection to the cluster.
func (c *Connections) Probe(cluster engine.Key) engine.Probe { return c.connection(cluster).probe() }

// Subscribe returns a stream of changes, which starts with an event for each connected cluster. The channel is
// closed when the context ends. Slow readers miss only intermediate states. The Nodes belong to the cache and
// must not be changed.
func (c *Connections) Subscribe(ctx context.Context) <-chan engine.WorkloadEvent {
	return c.events.subscribe(ctx, func() []engine.WorkloadEvent {
		c.mu.Lock()
		defer c.mu.Unlock()
		var events []engine.WorkloadEvent
		for cluster, connection := range c.byCluster {
			if _, err := connection.currentLink(); err == nil {
				events = append(events, engine.WorkloadEvent{Cluster: cluster})
			}
		}
		return events
	})
}

// Forget closes the connection to the cluster. The next call for the cluster creates a new one.
func (c *Connections) Forget(cluster engine.Key) {
	c.mu.Lock()
	connection, ok := c.byCluster[cluster]
	c.mu.Unlock()
	if ok {
		c.forgetAndPublish(connection)
	}
}

// ForgetExcept closes the connections to all clusters for which ours returns false.
func (c *Connections) ForgetExcept(ours func(engine.Key) bool) {
	c.mu.Lock()
	all := slices.Collect(maps.Keys(c.byCluster))
	c.mu.Unlock()
	for _, cluster := range all {
		if !ours(cluster) {
			c.Forget(cluster)
		}
	}
}

// forgetAndPublish also publishes an event.
func (c *Connections) forgetAndPublish(connection *connection) {
	if c.remove(connection) {
		c.events.publish(engine.WorkloadEvent{Cluster: connection.cluster})
	}
}

// remove keeps a newer connection to the same cluster.
func (c *Connections) remove(connection *connection) (was bool) {
	c.mu.Lock()
	was = c.byCluster[connection.cluster] == connection
	if was {
		delete(c.byCluster, connection.cluster)
	}
	c.mu.Unlock()
	connection.cancel()
	return was
}

// connection returns the cluster's connection and starts one if necessary.
func (c *Connections) connection(cluster engine.Key) *connection {
	c.mu.Lock()
	defer c.mu.Unlock()
	if existing, ok := c.byCluster[cluster]; ok {
		return existing
	}
	ctx, cancel := context.WithCancel(c.ctx)
	started := &connection{
		cluster: cluster, connections: c, cancel: cancel,
		since: time.Now(), connectErr: errors.New("connecting"),
	}
	c.byCluster[cluster] = started
	if c.ctx.Err() != nil {
		cancel()
		started.connectErr = errors.New("the process is stopping")
		return started
	}
	c.running.Add(1)
	go func() {
		defer c.running.Done()
		started.run(ctx)
	}()
	return started
}

// clusterDeleted reports whether the Cluster object is known not to exist.
func (c *Connections) clusterDeleted(ctx context.Context, cluster engine.Key) bool {
	if c.options.Clusters == nil {
		return false
	}
	return apierrors.IsNotFound(c.options.Clusters.Get(ctx, cluster, &clusterv1.Cluster{}, client.UnsafeDisableDeepCopy))
}

// clusterEndpoint returns the Cluster's current endpoint, or zero if it is unknown.
func (c *Connections) clusterEndpoint(ctx context.Context, key engine.Key) clusterv1.APIEndpoint {
	cluster := &clusterv1.Cluster{}
	if c.options.Clusters == nil || c.options.Clusters.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy) != nil {
		return clusterv1.APIEndpoint{}
	}
	return fixed.Endpoint(cluster)
}

// rotatesAuthorities reports whether the authorities of a cluster are being rotated, or were until a moment ago. Reading the
// kubeconfigs of all clusters before each probe would be too expensive.
func (c *Connections) rotatesAuthorities(ctx context.Context, key engine.Key) bool {
	cluster := &clusterv1.Cluster{}
	if c.options.Clusters == nil || c.options.Clusters.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy) != nil {
		return false
	}
	rotation := meta.FindStatusCondition(cluster.Status.Conditions, clusterv1.RotatingAuthoritiesCondition)
	return rotation != nil && (rotation.Reason != clusterv1.AuthoritiesRotatedReason || time.Since(rotation.LastTransitionTime.Time) < time.Minute)
}
