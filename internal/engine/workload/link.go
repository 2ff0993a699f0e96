// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/connrotation"
	"k8s.io/client-go/util/flowcontrol"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
)

// link is a connection for one version of the kubeconfig: its clients and the Node cache. A closed link is not
// reused.
type link struct {
	kubeconfig []byte
	// endpoint is the Cluster's endpoint before the kubeconfig was read. After a change, the kubeconfig is
	// updated a moment later.
	endpoint   clusterv1.APIEndpoint
	config     *rest.Config
	httpClient *http.Client
	watch      *liveWatch
	readyzURL  string
	dialer     *connrotation.Dialer
	client     client.Client
	volumes    volumeCache
	nodes      client.Reader
	requests   servingRequests
	dialPod    podDialer
	etcd       *etcdClients
	addons     addonState
	staticPods sync.Once
	admission  admissionState

	running context.Context // ends with stop
	stop    context.CancelFunc
	stopped chan struct{} // closed when the cache has stopped
}

// newLink creates a link without sending anything.
func newLink(cluster engine.Key, config *rest.Config, kubeconfig []byte, owner *Connections) (*link, error) {
	t := owner.timing
	// connrotation can close all connections. Otherwise the next attempt would reuse one that a vanished server
	// left half open.
	dialer := connrotation.NewDialer((&net.Dialer{Timeout: t.probeTimeout, KeepAlive: 15 * time.Second}).DialContext)
	config = rest.CopyConfig(config)
	config.Dial = dialer.DialContext
	config.UserAgent = "slipway"
	config.RateLimiter = flowcontrol.NewTokenBucketRateLimiter(t.queriesPerSecond, t.burst)
	// A timeout here would also end the watch.
	httpClient, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("make client: %w", err)
	}
	base, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, fmt.Errorf("find the server's address: %w", err)
	}
	dialPod, err := owner.newPodDialer(config)
	if err != nil {
		return nil, err
	}
	return &link{
		kubeconfig: kubeconfig, config: config, httpClient: httpClient, dialer: dialer, watch: newLiveWatch(httpClient.Transport, t),
		dialPod: dialPod, etcd: newEtcdClients(cluster, owner, dialPod),
		readyzURL: strings.TrimSuffix(base.String(), "/") + "/readyz",
	}, nil
}

// probe checks whether the server is ready. It bypasses the rate limit, so that a busy connection does not
// count as failed.
func (l *link) probe(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, l.readyzURL, nil)
	if err != nil {
		return fmt.Errorf("probe %s: %w", l.readyzURL, err)
	}
	response, err := l.httpClient.Do(request)
	if err != nil {
		if errors.Is(err, context.DeadlineExceeded) || utilnet.IsHTTP2ConnectionLost(err) {
			return l.giveUp(timeout)
		}
		return fmt.Errorf("probe %s: %w", l.readyzURL, stableError(err))
	}
	defer func() { _ = response.Body.Close() }()
	// Reading the body allows reuse of the connection; it is small.
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, 1<<16))
	switch response.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusUnauthorized, http.StatusForbidden:
		return fmt.Errorf("probe %s: %s; the server does not accept the credentials in the kubeconfig", l.readyzURL, response.Status)
	default:
		return fmt.Errorf("probe %s: %s", l.readyzURL, response.Status)
	}
}

// giveUp returns the error for a silent server. Its connections may be half open, so the next probe must not reuse them.
func (l *link) giveUp(timeout time.Duration) error {
	l.dialer.CloseAll()
	return fmt.Errorf("probe %s: no answer within %s", l.readyzURL, timeout)
}

// open creates the clients and returns when the Node cache is filled. It calls onChange for each Node and each
// later change.
func (l *link) open(ctx context.Context, t timing, tell func(*corev1.Node)) error {
	limited := *l.httpClient
	limited.Timeout = t.requestTimeout
	limited.Transport = stableErrorTransport{limited.Transport}
	mapper, err := apiutil.NewDynamicRESTMapper(l.config, &limited)
	if err != nil {
		return fmt.Errorf("make client: %w", err)
	}
	l.client, err = client.New(l.config, client.Options{HTTPClient: &limited, Scheme: clientgoscheme.Scheme, Mapper: mapper})
	if err != nil {
		return fmt.Errorf("make client: %w", err)
	}
	nodes, err := cache.New(l.config, cache.Options{
		HTTPClient: &http.Client{Transport: l.watch}, Scheme: clientgoscheme.Scheme, Mapper: nodeMapper(), ReaderFailOnMissingInformer: true,
		ByObject: map[client.Object]cache.ByObject{&corev1.Node{}: {Transform: trimNode}},
	})
	if err != nil {
		return fmt.Errorf("make cache: %w", err)
	}
	l.nodes = nodes
	if err := nodes.IndexField(ctx, &corev1.Node{}, ProviderIDField, providerIDOf); err != nil {
		return fmt.Errorf("index Nodes: %w", err)
	}
	informer, err := nodes.GetInformer(ctx, &corev1.Node{}, cache.BlockUntilSynced(false))
	if err != nil {
		return fmt.Errorf("watch Nodes: %w", err)
	}
	registration, err := informer.AddEventHandler(NodeEventHandler(tell))
	if err != nil {
		return fmt.Errorf("watch Nodes: %w", err)
	}
	running, stop := context.WithCancel(ctx)
	l.running, l.stop, l.stopped = running, stop, make(chan struct{})
	go func() {
		defer close(l.stopped)
		_ = nodes.Start(running)
	}()
	syncCtx, cancel := context.WithTimeout(ctx, t.syncTimeout)
	defer cancel()
	if !nodes.WaitForCacheSync(syncCtx) || !registration.HasSynced() && !waitFor(syncCtx, registration.HasSynced) {
		return fmt.Errorf("list the Nodes of %s: not complete within %s", l.config.Host, t.syncTimeout)
	}
	return nil
}

// waitFor waits until the condition is true or the context ends.
func waitFor(ctx context.Context, condition func() bool) bool {
	ticker := time.NewTicker(cachePollInterval)
	defer ticker.Stop()
	for !condition() {
		select {
		case <-ctx.Done():
			return false
		case <-ticker.C:
		}
	}
	return true
}

// close stops the cache and closes all connections.
func (l *link) close() {
	l.etcd.close()
	if l.stop != nil {
		l.stop()
	}
	l.dialer.CloseAll()
	if l.stopped != nil {
		<-l.stopped
	}
	l.httpClient.CloseIdleConnections()
	l.dialer.CloseAll()
}

func (l *link) usesKubeconfig(kubeconfig []byte) bool { return bytes.Equal(l.kubeconfig, kubeconfig) }

// nodeMapper maps only Nodes, which saves the discovery requests of a complete mapper.
func nodeMapper() meta.RESTMapper {
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{corev1.SchemeGroupVersion})
	mapper.Add(corev1.SchemeGroupVersion.WithKind("Node"), meta.RESTScopeRoot)
	return mapper
}
