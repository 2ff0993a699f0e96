// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
)

const (
	balancerNamespace, balancerName = "slipway-load-balancer", "slipway-node-addresses"
	slicesAPI                       = "/apis/discovery.k8s.io/v1"
	// balancerPause separates two passes. balancerResync ends grace periods, and covers a watch that hangs.
	balancerPause, balancerRetry, balancerResync = 500 * time.Millisecond, 2 * time.Second, 30 * time.Second
	balancerTimeout                              = 10 * time.Second
)

// balancer writes the addresses of the Nodes into the status of Services of type LoadBalancer; kube-proxy does the rest. Its replicas
// need no leader: each pass reads without a cache, and writes only to the version of a Service that it has read.
type balancer struct {
	api *rest.RESTClient
	log *slog.Logger
	// local has NAMESPACE/NAME of the Services whose endpoints matter.
	local sync.Map
	ready atomic.Bool
	// podsRead is the time of the last list of Pods.
	podsRead time.Time
}

// runLoadBalancer is the subcommand load-balancer.
func runLoadBalancer(ctx context.Context, args []string, getenv func(string) string, out io.Writer) error {
	f := flag.NewFlagSet("slipway-network load-balancer", flag.ContinueOnError)
	f.SetOutput(out)
	credentials := f.String("credentials-dir", "/var/run/secrets/kubernetes.io/serviceaccount", "directory with ca.crt and token")
	healthAddress := f.String("health-address", ":8080", "host:port for /readyz")
	if err := f.Parse(args); err != nil {
		return err
	}
	if f.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", f.Arg(0))
	}
	b := &balancer{log: slog.New(slog.NewTextHandler(out, nil))}
	klog.SetSlogLogger(b.log)
	servers, err := apiServers("", getenv)
	if err != nil {
		return err
	}
	if b.api, err = apiClient(servers, *credentials, b.log); err != nil {
		return err
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", *healthAddress)
	if err != nil {
		return fmt.Errorf("serve health: %w; change --health-address", err)
	}
	server := &http.Server{ReadHeaderTimeout: 5 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !b.ready.Load() {
			http.Error(w, "the last pass could not read the cluster; see the log", http.StatusServiceUnavailable)
		}
	})}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()
	b.log.Info("starting", "version", version, "server", servers[0].Host)
	b.run(ctx)
	return nil
}

func (b *balancer) run(ctx context.Context) {
	changed := newWakeup()
	go b.follow(ctx, changed, "/api/v1/services", "spec.type=LoadBalancer")
	go b.follow(ctx, changed, "/api/v1/nodes", "")
	go b.follow(ctx, changed, slicesAPI+"/endpointslices", "")
	go b.follow(ctx, changed, "/api/v1/namespaces/"+balancerNamespace+"/configmaps", "metadata.name="+balancerName)
	go b.follow(ctx, changed, "/api/v1/namespaces/kube-system/configmaps", "metadata.name=kube-proxy")
	for ctx.Err() == nil {
		next := balancerResync
		s, err := b.read(ctx)
		b.ready.Store(err == nil)
		if err == nil {
			err = b.write(ctx, s.now, planBalancer(s))
			b.warnHiddenPods(ctx, s)
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			b.log.Warn("the pass is repeated", "error", err)
			next = balancerRetry
		}
		pauseOrWake(ctx, balancerPause, nil)
		pauseOrWake(ctx, next, changed)
	}
}

func pauseOrWake(ctx context.Context, duration time.Duration, early wakeup) {
	select {
	case <-ctx.Done():
	case <-early:
	case <-time.After(duration):
	}
}

// follow only signals changes. A new watch begins with all objects, so it also covers the time without one.
func (b *balancer) follow(ctx context.Context, changed wakeup, path, selector string) {
	for ; ctx.Err() == nil; pauseOrWake(ctx, balancerRetry, nil) {
		events, err := b.api.Get().AbsPath(path).Param("watch", "true").Param("fieldSelector", selector).Watch(ctx)
		if err != nil {
			continue // a pass reports the same error
		}
		for event := range events.ResultChan() {
			if b.matters(event.Object) {
				changed.send()
			}
		}
		events.Stop()
	}
}

func (b *balancer) matters(object runtime.Object) bool {
	switch o := object.(type) {
	case *discoveryv1.EndpointSlice:
		_, isLocal := b.local.Load(o.Namespace + "/" + o.Labels[discoveryv1.LabelServiceName])
		return isLocal
	case *corev1.Service, *corev1.Node, *corev1.ConfigMap:
		return true
	}
	return false
}
