// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"maps"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// unwatchedTTL is how long a Secret counts without a watch. It is longer than the creation of a cluster.
	unwatchedTTL = 30 * time.Second
	// watchedTTL limits the time for which keys stay in memory, and the effect of a watch that is stuck.
	watchedTTL = 10 * time.Minute
	// largeObject is the size in bytes above which unwatchedTTL applies in any case, to limit the memory.
	largeObject = 32 << 10
	// watchDelay is how long a Secret counts that the watch does not show yet.
	watchDelay = 2 * time.Second
)

// Fresh makes Reader.APIReader ask the API server for a Secret, as any option but Watched and Current does.
func Fresh() client.GetOption { return &client.GetOptions{} }

// Watched lets Reader.APIReader answer for a Secret or ConfigMap by a watch of metadata, also that the object is missing.
// It is for controllers that create a missing object: the API server refuses that if the watch was behind.
func Watched() client.GetOption { return watchedOption{} }

type watchedOption struct{}

func (watchedOption) ApplyToGet(*client.GetOptions) {}

// Current lets Reader.APIReader take a Secret from memory only if a watch shows the same version. It is for controllers that poll for changes.
func Current() client.GetOption { return currentOption{} }

type currentOption struct{}

func (currentOption) ApplyToGet(*client.GetOptions) {}

// Versions returns the resource version that a watch shows for an object; empty if it is missing. watched is false without an answer.
type Versions func(ctx context.Context, key Key) (version string, watched bool)

// KnownObjects reads from the API server, and remembers the Secrets and ConfigMaps that this process has read or written.
// No cache has their content, because most of them are unrelated to clusters (docs/adr/0082-fewer-reads.md).
type KnownObjects struct {
	client.Reader
	// versions are by resource; nil without a watch.
	versions map[string]Versions
	now      func() time.Time

	mu       sync.Mutex
	objects  map[knownKey]knownObject
	inFlight map[knownKey]*inFlight
	// present has the time at which the API server last had a polled Secret.
	present map[Key]time.Time
}

const secretsResource, configMapsResource = "secrets", "configmaps"

type knownKey struct {
	resource string
	Key
}

type knownObject struct {
	// object is nil after a deletion or a failed write: only the API server has the result then.
	object         client.Object
	since, expires time.Time
}

// inFlight counts the current requests for an object, and the writes that have ended since the first of them began.
type inFlight struct{ requests, writes int }

// NewKnownObjects returns an empty memory. Both watches may be nil.
func NewKnownObjects(server client.Reader, secrets, configMaps Versions, now func() time.Time) *KnownObjects {
	return &KnownObjects{
		Reader: server, versions: map[string]Versions{secretsResource: secrets, configMapsResource: configMaps}, now: now,
		objects: map[knownKey]knownObject{}, inFlight: map[knownKey]*inFlight{}, present: map[Key]time.Time{},
	}
}

// tolerance names the answers that a read accepts, besides an object whose version the watch shows.
type tolerance struct{ recent, missing bool }

func (k *KnownObjects) Get(ctx context.Context, key Key, object client.Object, options ...client.GetOption) error {
	if len(options) == 1 && options[0] == OnlyPresence() {
		return k.checkPresence(ctx, key)
	}
	if len(options) == 1 && options[0] == Current() {
		return k.Confirmed().Get(ctx, key, object)
	}
	watched := len(options) == 1 && options[0] == Watched()
	if _, ok := object.(*corev1.Secret); ok && (watched || len(options) == 0) {
		return k.get(ctx, knownKey{secretsResource, key}, object, tolerance{recent: true, missing: watched})
	}
	if _, ok := object.(*corev1.ConfigMap); ok && watched {
		return k.get(ctx, knownKey{configMapsResource, key}, object, tolerance{missing: true})
	}
	return k.Reader.Get(ctx, key, object, options...)
}

// Confirmed returns a reader that takes a Secret from memory only if the watch shows the same version.
func (k *KnownObjects) Confirmed() client.Reader { return confirmedReader{k.Reader, k, tolerance{}} }

// Polled is Confirmed for callers that ask again until a Secret exists: the watch also answers that it is missing.
func (k *KnownObjects) Polled() client.Reader {
	return confirmedReader{k.Reader, k, tolerance{missing: true}}
}

type confirmedReader struct {
	client.Reader
	known   *KnownObjects
	accepts tolerance
}

func (r confirmedReader) Get(ctx context.Context, key Key, object client.Object, options ...client.GetOption) error {
	if _, ok := object.(*corev1.Secret); ok && len(options) == 0 {
		return r.known.get(ctx, knownKey{secretsResource, key}, object, r.accepts)
	}
	return r.Reader.Get(ctx, key, object, options...)
}

func (k *KnownObjects) get(ctx context.Context, key knownKey, into client.Object, accepts tolerance) error {
	version, watched := k.version(ctx, key)
	k.mu.Lock()
	known, found := k.objects[key]
	k.mu.Unlock()
	switch {
	case !found && watched && version == "" && accepts.missing:
		return apierrors.NewNotFound(corev1.Resource(key.resource), key.Name)
	case known.isConfirmed(version, k.now()), accepts.recent && known.isRecent(version, watched, k.now()):
		known.copyInto(into)
		return nil
	}
	end := k.begin(key, false)
	if err := k.Reader.Get(ctx, key.Key, into); err != nil {
		end(nil)
		return err
	}
	end(into.DeepCopyObject().(client.Object))
	return nil
}

func (k *KnownObjects) version(ctx context.Context, key knownKey) (version string, watched bool) {
	if versions := k.versions[key.resource]; versions != nil {
		return versions(ctx, key.Key)
	}
	return "", false
}

func (o knownObject) isConfirmed(version string, now time.Time) bool {
	return o.object != nil && version != "" && o.object.GetResourceVersion() == version && now.Before(o.expires)
}

func (o knownObject) isRecent(version string, watched bool, now time.Time) bool {
	if o.object == nil {
		return false
	}
	if !watched {
		return now.Sub(o.since) < unwatchedTTL
	}
	return now.Sub(o.since) < watchDelay && (version == "" || isAtLeast(o.object.GetResourceVersion(), version))
}

func (o knownObject) copyInto(into client.Object) {
	switch object := o.object.(type) {
	case *corev1.Secret:
		object.DeepCopyInto(into.(*corev1.Secret))
	case *corev1.ConfigMap:
		object.DeepCopyInto(into.(*corev1.ConfigMap))
	}
}

// begin registers a request, and end takes its answer; nil if it has none. If a write has ended in the meantime, the order of
// the two is unknown, and the answer does not count.
func (k *KnownObjects) begin(key knownKey, write bool) (end func(answer client.Object)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.inFlight[key] == nil {
		k.inFlight[key] = &inFlight{}
	}
	flight := k.inFlight[key]
	flight.requests++
	writes := flight.writes
	return func(answer client.Object) {
		k.mu.Lock()
		defer k.mu.Unlock()
		flight.requests--
		if flight.requests == 0 {
			delete(k.inFlight, key)
		}
		switch overtaken := flight.writes != writes; {
		case overtaken && write:
			k.store(key, nil)
		case overtaken:
		case answer == nil && !write:
			delete(k.objects, key)
		default:
			k.store(key, answer)
		}
		if write {
			flight.writes++
		}
	}
}

func (k *KnownObjects) store(key knownKey, object client.Object) {
	now, ttl := k.now(), unwatchedTTL
	if sized, ok := object.(interface{ Size() int }); ok && sized.Size() <= largeObject {
		ttl = watchedTTL
	}
	k.objects[key] = knownObject{object: object, since: now, expires: now.Add(ttl)}
}

// Start removes expired and deleted objects from memory, until the context ends.
func (k *KnownObjects) Start(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(unwatchedTTL):
			k.evict(ctx)
		}
	}
}

func (k *KnownObjects) evict(ctx context.Context) {
	k.evictPresence()
	k.mu.Lock()
	all, now := maps.Clone(k.objects), k.now()
	k.mu.Unlock()
	for key, known := range all {
		if version, _ := k.version(ctx, key); known.isConfirmed(version, now) || now.Sub(known.since) < unwatchedTTL {
			continue
		}
		k.mu.Lock()
		if k.objects[key] == known {
			delete(k.objects, key)
		}
		k.mu.Unlock()
	}
}
