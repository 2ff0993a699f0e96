// SPDX-License-Identifier: Apache-2.0

// Package fleet watches a management cluster, and describes its clusters, classes and Hosts for people. The descriptions have chosen
// fields only, never whole objects, whose specs may contain secrets.
package fleet

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// Options select the objects of a Fleet.
type Options struct {
	Client client.WithWatch
	// Namespaces are the ones to watch; the empty name means all.
	Namespaces []string
	// ManagementID is as in remedy.Advisor.
	ManagementID string
	Now          func() time.Time
	// StartControllers returns that field of a tree. It may be nil.
	StartControllers func(context.Context) string
}

// Fleet is a copy of the clusters of a management cluster, which watches keep current. It never reads a Secret.
type Fleet struct {
	Options
	// work wakes the goroutine that describes clusters.
	work chan struct{}

	mutex   sync.Mutex
	objects *index
	sources map[source]*sourceState
	// loaded is true since each kind has been listed once. Before that, a tree would report objects as missing.
	loaded bool
	// lost is the failure of the last probe.
	lost     error
	clusters map[client.ObjectKey]*record
	// Urgent clusters have changed. The later ones may have.
	urgent, later sets.Set[client.ObjectKey]
	changed       chan struct{}
	// stopped is the last result of StartControllers.
	stopped string
}

// record describes a cluster. It is replaced as a whole, and never modified.
type record struct {
	uid     types.UID
	summary Summary
	lives   []Life
}

// New returns an empty Fleet.
func New(options Options) *Fleet {
	f := &Fleet{
		Options: options, work: make(chan struct{}, 1), objects: newIndex(), sources: map[source]*sourceState{}, clusters: map[client.ObjectKey]*record{},
		urgent: sets.New[client.ObjectKey](), later: sets.New[client.ObjectKey](), changed: make(chan struct{}),
	}
	for _, kind := range append(clustertree.Kinds(), classKind, hostKind, eventKind) {
		f.require(kind)
	}
	return f
}

// Run keeps the Fleet current until the context ends.
func (f *Fleet) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { f.probe(ctx) })
	running.Go(func() { f.followControllers(ctx) })
	// States also depend on ages.
	aging := time.Tick(time.Minute)
	for ctx.Err() == nil {
		for _, next := range f.startableSources() {
			running.Go(func() { f.follow(ctx, next) })
		}
		if f.describeNext() {
			continue
		}
		select {
		case <-ctx.Done():
		case <-f.work:
		case <-aging:
			f.update(func() { f.recheck(func(s Summary) bool { return s.State != Ready || s.heldUp }) })
		}
	}
}

// Changed returns a channel that is closed at the next change.
func (f *Fleet) Changed() <-chan struct{} {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.changed
}

// update runs a change under the lock, and announces it.
func (f *Fleet) update(change func()) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	change()
	close(f.changed)
	f.changed = make(chan struct{})
	select {
	case f.work <- struct{}{}:
	default:
	}
}

func (f *Fleet) recheck(matches func(Summary) bool) {
	for key, described := range f.clusters {
		if matches(described.summary) {
			f.later.Insert(key)
		}
	}
}

// store records an object, or its deletion if that is nil.
func (f *Fleet) store(key objectKey, object *unstructured.Unstructured) {
	before := f.objects.get(key)
	if before != nil && object != nil && before.GetResourceVersion() == object.GetResourceVersion() {
		return
	}
	f.objects.set(key, object)
	for _, changed := range []*unstructured.Unstructured{before, object} {
		if changed == nil {
			continue
		}
		for _, reference := range references(changed) {
			f.require(schema.GroupKind{Group: reference.kind.Group, Kind: strings.TrimSuffix(reference.kind.Kind, clusterv1.TemplateSuffix)})
		}
		switch cluster := f.objects.clusterOf(changed); {
		case !f.loaded && key.kind != clusterKind:
		case key.kind == settingsKind:
			for concerned := range f.objects.counterparts(changed, clusterKind) {
				f.later.Insert(client.ObjectKey{Namespace: concerned.namespace, Name: concerned.name})
			}
		case cluster != "":
			f.urgent.Insert(client.ObjectKey{Namespace: key.namespace, Name: cluster})
		case key.kind != eventKind && key.kind != hostKind:
			// A cluster may be waiting for this object.
			f.recheck(func(s Summary) bool {
				return s.Namespace == key.namespace && (s.State != Ready || key.kind == chartKind || key.kind == resourceSetKind)
			})
		}
	}
}

// describeNext describes one cluster, and reports whether one needed it.
func (f *Fleet) describeNext() bool {
	f.mutex.Lock()
	key, found := f.urgent.PopAny()
	if !found {
		key, found = f.later.PopAny()
	}
	loaded, before, objects := f.loaded, f.clusters[key], f.objects.ofCluster(key)
	f.mutex.Unlock()
	if !found {
		return false
	}
	if len(objects) == 0 {
		f.update(func() { delete(f.clusters, key) })
		return true
	}
	next := &record{uid: objects[0].GetUID()}
	if before != nil && before.uid == next.uid {
		next.lives = before.lives
	}
	if tree, err := f.newTree(objects, key.Name); err != nil {
		next.summary = Summary{Namespace: key.Namespace, Name: key.Name, State: Blocked, Tone: Bad, Cause: err.Error()}
	} else {
		if loaded {
			next.lives = livesOf(tree, next.lives, f.Now())
		}
		next.summary = summarize(tree, loaded, next.lives, f.Now())
	}
	f.update(func() {
		f.clusters[key] = next
		if loaded != f.loaded {
			f.urgent.Insert(key)
		}
	})
	return true
}

// Summaries returns all clusters by "namespace/name".
func (f *Fleet) Summaries() map[string]Summary {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	all := make(map[string]Summary, len(f.clusters))
	for key, described := range f.clusters {
		all[key.String()] = described.summary
	}
	return all
}

// typedObjects returns the objects of one of Slipway's kinds by "namespace/name". It omits objects that do not fit their schema.
func typedObjects[T any](f *Fleet, kind schema.GroupKind) map[string]*T {
	f.mutex.Lock()
	objects := slices.Collect(maps.Values(f.objects.byKind[kind]))
	f.mutex.Unlock()
	all := map[string]*T{}
	for _, object := range objects {
		if value := typed[T](object); value != nil {
			all[client.ObjectKeyFromObject(object).String()] = value
		}
	}
	return all
}

func typed[T any](object *unstructured.Unstructured) *T {
	value := new(T)
	if object == nil || runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, value) != nil {
		return nil
	}
	return value
}
