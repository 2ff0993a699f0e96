// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"maps"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// secretTTL is how long a Secret is cached. Secrets are never watched, so no controller can expect to
// see a change sooner. It is longer than the creation of a cluster: with five seconds, half of the
// requests of a large fleet read the same keys again.
const secretTTL = 30 * time.Second

// Fresh makes Reader.APIReader ask the API server for a Secret, as any option does.
func Fresh() client.GetOption { return &client.GetOptions{} }

// secretReader reads from the API server and caches Secrets for a short time. A control plane is
// reconciled many times a second while it is created, and each reconcile needs the same five Secrets.
// It does not cache that a Secret is missing.
type secretReader struct {
	client.Reader
	now func() time.Time

	mu     sync.Mutex
	cached map[Key]cachedSecret
	// sweeping is true while a timer for evictExpired runs, which removes keys from memory.
	sweeping bool
	inFlight map[Key]*inFlightRead
}

type cachedSecret struct {
	secret  *corev1.Secret
	expires time.Time
}

// inFlightRead counts the current reads of a Secret, and the writes since the first of them. A result
// from before a write must not be cached after it.
type inFlightRead struct{ readers, writes int }

func newSecretReader(reader client.Reader, now func() time.Time) *secretReader {
	return &secretReader{Reader: reader, now: now, cached: map[Key]cachedSecret{}, inFlight: map[Key]*inFlightRead{}}
}

func (r *secretReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	secret, ok := object.(*corev1.Secret)
	if !ok || len(options) > 0 {
		return r.Reader.Get(ctx, key, object, options...)
	}
	read, writes := r.lookUp(key, secret)
	if read == nil {
		return nil
	}
	err := r.Reader.Get(ctx, key, secret)
	r.store(key, secret, read, writes, err)
	return err
}

// lookUp copies a cached Secret and returns nil, or registers a read.
func (r *secretReader) lookUp(key Key, into *corev1.Secret) (read *inFlightRead, writes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if cached, ok := r.cached[key]; ok && r.now().Before(cached.expires) {
		cached.secret.DeepCopyInto(into)
		return nil, 0
	}
	read = r.inFlight[key]
	if read == nil {
		read = &inFlightRead{}
		r.inFlight[key] = read
	}
	read.readers++
	return read, read.writes
}

func (r *secretReader) store(key Key, secret *corev1.Secret, read *inFlightRead, writes int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if read.readers--; read.readers == 0 {
		delete(r.inFlight, key)
	}
	if err != nil || read.writes != writes {
		return
	}
	r.cached[key] = cachedSecret{secret: secret.DeepCopy(), expires: r.now().Add(secretTTL)}
	if !r.sweeping {
		r.sweeping = true
		time.AfterFunc(secretTTL, r.evictExpired)
	}
}

// evictExpired removes expired Secrets, and runs again while others are cached.
func (r *secretReader) evictExpired() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.now()
	maps.DeleteFunc(r.cached, func(_ Key, cached cachedSecret) bool { return !now.Before(cached.expires) })
	if r.sweeping = len(r.cached) > 0; r.sweeping {
		time.AfterFunc(secretTTL, r.evictExpired)
	}
}

// invalidate must be called after each write to a Secret by this process.
func (r *secretReader) invalidate(key Key) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.cached, key)
	if read := r.inFlight[key]; read != nil {
		read.writes++
	}
}
