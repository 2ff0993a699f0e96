// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// clusterTreeWatch keeps a cluster tree up to date.
type clusterTreeWatch struct {
	cache   cache.Cache
	kinds   []schema.GroupVersionKind
	key     client.ObjectKey
	changed chan struct{}
	stop    context.CancelFunc
	stopped chan struct{}
}

// watchClusterTree watches the kinds of a cluster tree in its namespace, and returns when its cache has synced. The
// caller must call close. operation names the wait for messages: "creation", "upgrade", "deletion", or empty.
func (m *managementCluster) watchClusterTree(ctx context.Context, operation string, key client.ObjectKey, kinds []schema.GroupKind) (*clusterTreeWatch, error) {
	served, err := m.servedKinds(kinds)
	if err != nil {
		return nil, err
	}
	if served, err = m.permittedKinds(ctx, served, key.Namespace); err != nil {
		return nil, err
	}
	running, stop := context.WithCancel(ctx)
	starting, refused := context.WithCancelCause(running)
	defer refused(nil)
	watched, err := cache.New(m.config, cache.Options{
		// Without the right to list a kind, the cache would retry forever.
		DefaultWatchErrorHandler: func(_ context.Context, _ *toolscache.Reflector, err error) {
			if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) {
				refused(err)
			}
		},
		Scheme: m.client.Scheme(), Mapper: m.client.RESTMapper(),
		DefaultNamespaces: map[string]cache.Config{key.Namespace: {}},
		DefaultTransform:  cache.TransformStripManagedFields(),
	})
	if err != nil {
		stop()
		return nil, fmt.Errorf("watch Cluster %s: %w", key, err)
	}
	starting, started := context.WithTimeout(starting, livenessProbeTimeout)
	defer started()
	w := &clusterTreeWatch{cache: watched, kinds: served, key: key, changed: make(chan struct{}, 1), stop: stop, stopped: make(chan struct{})}
	go func() {
		defer close(w.stopped)
		_ = watched.Start(running)
	}()
	for _, kind := range served {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(kind)
		informer, err := watched.GetInformer(starting, object)
		if err == nil {
			_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
				AddFunc:    func(any) { w.notify() },
				UpdateFunc: func(any, any) { w.notify() },
				DeleteFunc: func(any) { w.notify() },
			})
		}
		if err != nil && starting.Err() == nil {
			w.close()
			return nil, fmt.Errorf("watch %s: %w", kind.Kind, err)
		}
	}
	if !watched.WaitForCacheSync(starting) {
		w.close()
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if cause := context.Cause(starting); apierrors.IsForbidden(cause) || apierrors.IsUnauthorized(cause) {
			return nil, fmt.Errorf("watch Cluster %s: %w", key, cause)
		}
		return nil, connectionLostError(m.origin, m.config.Host, fmt.Sprintf("incomplete answer within %s", livenessProbeTimeout), operation, key)
	}
	w.notify()
	return w, nil
}

// notify signals a change. It merges unread changes.
func (w *clusterTreeWatch) notify() {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

func (w *clusterTreeWatch) read(ctx context.Context) (clustertree.Tree, error) {
	objects, err := listAll(ctx, w.cache, w.kinds, w.key.Namespace)
	if err != nil {
		return clustertree.Tree{}, err
	}
	return clustertree.New(objects, w.key.Name)
}

// next returns the tree after a change, or after a delay other than 0. It fails if the management cluster stops answering.
func (w *clusterTreeWatch) next(ctx context.Context, probe *livenessProbe, p *progress, delay time.Duration) (clustertree.Tree, error) {
	for due := time.Tick(delay); ; {
		select {
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				return clustertree.Tree{}, ctx.Err()
			}
			return clustertree.Tree{}, cmp.Or(probe.connectionLost(), ctx.Err())
		case <-probe.ticks:
			if err := probe.probe(ctx, p); err != nil {
				return clustertree.Tree{}, err
			}
			probe.after()
			continue
		case <-due:
		case <-w.changed:
		}
		return w.read(ctx)
	}
}

func (w *clusterTreeWatch) close() {
	w.stop()
	<-w.stopped
}

const (
	// livenessProbeInterval is the time between two requests.
	livenessProbeInterval = 3 * time.Second
	livenessProbeTimeout  = operations.DefaultOutage
)

// livenessProbe checks that the management cluster still answers during a wait. A watch does not show that.
type livenessProbe struct {
	reader  client.Reader
	key     client.ObjectKey
	now     func() time.Time
	timeout time.Duration
	// operation, host and origin are for messages.
	operation, host, origin string

	// after runs after each request, for output that no event causes.
	after        func()
	ticks        <-chan time.Time
	failures     int
	failingSince time.Time
	lastFailure  string
}

func (m *managementCluster) newLivenessProbe(operation string, key client.ObjectKey, now func() time.Time) *livenessProbe {
	return &livenessProbe{
		reader: m.client, key: key, now: now, timeout: livenessProbeTimeout, operation: operation,
		host: m.config.Host, origin: m.origin, ticks: time.Tick(livenessProbeInterval), after: func() {},
	}
}

// probe sends one request to the server. It prints a message after the second failure in a row, and when the server
// answers again. It returns an error after the timeout.
func (a *livenessProbe) probe(ctx context.Context, p *progress) error {
	asking, done := context.WithTimeout(ctx, livenessProbeInterval)
	defer done()
	sent := a.now()
	err := a.reader.Get(asking, a.key, &clusterv1.Cluster{})
	switch {
	case ctx.Err() != nil:
		return nil // the wait has ended
	case serverAnswered(err):
		if a.failures > 1 {
			p.println("   the management cluster answers again")
		}
		a.failures = 0
		return nil
	case a.failures == 0:
		a.failingSince = sent
	}
	a.failures++
	a.lastFailure = phrase.OneLine(operations.InnermostText(err))
	if a.failures == 2 {
		p.println("   the management cluster at %s does not answer (%s)", a.host, a.lastFailure)
	}
	if a.now().Sub(a.failingSince) < a.timeout {
		return nil
	}
	return a.connectionLost()
}

// connectionLost returns an error if the last requests failed.
func (a *livenessProbe) connectionLost() error {
	if a.failures < 2 {
		return nil
	}
	return connectionLostError(a.origin, a.host, a.lastFailure, a.operation, a.key)
}

func connectionLostError(origin, host, cause, operation string, key client.ObjectKey) error {
	next := "start it again with: slipway up --detach"
	if origin != originUp {
		next = "start it again, with slipway up if that started it"
	}
	if operation == "" {
		return fmt.Errorf("the management cluster at %s no longer answers (%s); %s", host, cause, next)
	}
	return withHint(fmt.Errorf("the management cluster at %s no longer answers (%s); %s", host, cause, next),
		"The %s of Cluster %s then continues, see: %s", operation, key, shell.Command("slipway describe cluster %s%s", key.Name, operations.NamespaceFlag(key.Namespace)))
}

// serverAnswered reports whether the error is an answer of a working server. A rejected request is one; 5xx codes, as
// during a start or without a database, are not.
func serverAnswered(err error) bool {
	var status apierrors.APIStatus
	return err == nil || (errors.As(err, &status) && status.Status().Code < 500)
}
