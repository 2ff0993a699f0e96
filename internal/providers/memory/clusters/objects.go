// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/uuid"
)

// objectStore contains the objects of one cluster as the JSON that the server returns. That takes a
// tenth of the memory of decoded objects.
type objectStore struct {
	mu sync.RWMutex
	// resourceVersion is the latest one.
	resourceVersion uint64
	states          map[schema.GroupKind]map[types.NamespacedName]*objectState
	// deletions are the latest ones, for watches. Deletions up to compactedVersion are no longer known.
	deletions        []deletion
	compactedVersion uint64
	// changed is closed at the next write; nil without waiters.
	changed chan struct{}
}

// objectState is an immutable state of an object. A write replaces it.
type objectState struct {
	raw []byte
	// version is the resource version of this state, createdVersion that of the first state.
	version, createdVersion uint64
}

// deletion holds the last state of a deleted object.
type deletion struct {
	*objectState
	kind schema.GroupKind
	key  types.NamespacedName
}

// maxDeletions is how many deletions are kept for watches that start or resume later. Older watches
// must list again, as after a compaction of etcd.
const maxDeletions = 8

func newObjectStore() *objectStore {
	return &objectStore{states: map[schema.GroupKind]map[types.NamespacedName]*objectState{}}
}

// get returns nil if there is no such object.
func (o *objectStore) get(k *kind, key types.NamespacedName) *objectState {
	o.mu.RLock()
	defer o.mu.RUnlock()
	return o.states[k.GroupKind()][key]
}

// list returns the objects of a kind, sorted, and the current resource version. An empty namespace
// selects all.
func (o *objectStore) list(k *kind, namespace string) ([]*objectState, uint64) {
	o.mu.RLock()
	defer o.mu.RUnlock()
	return o.sorted(k, namespace), o.resourceVersion
}

func (o *objectStore) sorted(k *kind, namespace string) []*objectState {
	all := o.states[k.GroupKind()]
	keys := slices.Collect(maps.Keys(all))
	if namespace != "" {
		keys = slices.DeleteFunc(keys, func(key types.NamespacedName) bool { return key.Namespace != namespace })
	}
	slices.SortFunc(keys, func(a, b types.NamespacedName) int {
		return cmp.Or(strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
	})
	states := make([]*objectState, len(keys))
	for i, key := range keys {
		states[i] = all[key]
	}
	return states
}

// read decodes an object into its Go type. It returns false if there is none.
func read[T any](o *objectStore, k *kind, key types.NamespacedName) (*T, bool) {
	existing := o.get(k, key)
	if existing == nil {
		return nil, false
	}
	into := new(T)
	return into, json.Unmarshal(existing.raw, into) == nil
}

func decoded(raw []byte) (*unstructured.Unstructured, error) {
	object := &unstructured.Unstructured{Object: map[string]any{}}
	if err := utiljson.Unmarshal(raw, &object.Object); err != nil {
		return nil, fmt.Errorf("decode object: %w", err)
	}
	return object, nil
}

// put stores a new state under the next resource version. The caller holds the lock and no longer uses
// the object.
func (o *objectStore) put(k *kind, object *unstructured.Unstructured) (*objectState, error) {
	o.resourceVersion++
	object.SetResourceVersion(fmt.Sprint(o.resourceVersion))
	raw, err := json.Marshal(object.Object)
	if err != nil {
		return nil, fmt.Errorf("encode %s %s: %w", k.Kind, object.GetName(), err)
	}
	key := types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}
	state := &objectState{raw: bytes.Clone(raw), version: o.resourceVersion, createdVersion: o.resourceVersion}
	of := o.states[k.GroupKind()]
	if of == nil {
		of = map[types.NamespacedName]*objectState{}
		o.states[k.GroupKind()] = of
	}
	if before := of[key]; before != nil {
		state.createdVersion = before.createdVersion
	}
	of[key] = state
	o.notifyWaiters()
	return state, nil
}

// remove removes an object. The caller holds the lock.
func (o *objectStore) remove(k *kind, key types.NamespacedName) {
	last := o.states[k.GroupKind()][key]
	if last == nil {
		return
	}
	delete(o.states[k.GroupKind()], key)
	o.resourceVersion++
	o.deletions = append(o.deletions, deletion{&objectState{raw: last.raw, version: o.resourceVersion, createdVersion: last.createdVersion}, k.GroupKind(), key})
	if len(o.deletions) > maxDeletions {
		o.compactedVersion = o.deletions[0].version
		o.deletions = slices.Clone(o.deletions[1:])
	}
	o.notifyWaiters()
}

func (o *objectStore) notifyWaiters() {
	if o.changed != nil {
		close(o.changed)
		o.changed = nil
	}
}

// nextWrite returns a channel that is closed at the next write.
func (o *objectStore) nextWrite() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changed == nil {
		o.changed = make(chan struct{})
	}
	return o.changed
}

// putInternal writes objects on behalf of a component of the cluster, such as a kubelet. They keep the
// metadata that the server sets.
func (o *objectStore) putInternal(now time.Time, given ...metav1.Object) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, one := range given {
		raw, err := json.Marshal(one)
		if err != nil {
			return fmt.Errorf("encode %s: %w", one.GetName(), err)
		}
		object, err := decoded(raw)
		if err != nil {
			return err
		}
		k := mustBuiltInKind(object.GetKind())
		if before := o.states[k.GroupKind()][types.NamespacedName{Namespace: one.GetNamespace(), Name: one.GetName()}]; before != nil {
			old, err := decoded(before.raw)
			if err != nil {
				return err
			}
			object.SetUID(old.GetUID())
			object.SetCreationTimestamp(old.GetCreationTimestamp())
		} else {
			setInitialMetadata(object, now)
		}
		if _, err := o.put(k, object); err != nil {
			return err
		}
	}
	return nil
}

// setInitialMetadata sets the metadata that the server sets for new objects.
func setInitialMetadata(object *unstructured.Unstructured, now time.Time) {
	if object.GetUID() == "" {
		object.SetUID(uuid.NewUUID())
	}
	object.SetCreationTimestamp(metav1.NewTime(now.UTC().Truncate(time.Second)))
}
