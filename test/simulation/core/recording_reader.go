// SPDX-License-Identifier: Apache-2.0

package core

import (
	"context"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// readSet records reads of single objects, whether they exist or not, and lists of whole kinds.
type readSet struct {
	objects map[schema.GroupKind]map[types.NamespacedName]bool
	kinds   map[schema.GroupKind]bool
}

func (r readSet) contains(kind schema.GroupKind, object client.Object) bool {
	return r.kinds[kind] || r.objects[kind][client.ObjectKeyFromObject(object)]
}

type recordingReader struct {
	client.Reader
	store *apistore.Store
	reads readSet
}

func (r *recordingReader) reset() {
	r.reads = readSet{objects: map[schema.GroupKind]map[types.NamespacedName]bool{}, kinds: map[schema.GroupKind]bool{}}
}

func (r *recordingReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	if kind, err := r.store.GroupVersionKindFor(into); err == nil {
		if r.reads.objects[kind.GroupKind()] == nil {
			r.reads.objects[kind.GroupKind()] = map[types.NamespacedName]bool{}
		}
		r.reads.objects[kind.GroupKind()][key] = true
	}
	return r.Reader.Get(ctx, key, into, options...)
}

// List records the whole kind, because any object may match the selector after a change.
func (r *recordingReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if kind, err := r.store.GroupVersionKindFor(list); err == nil {
		r.reads.kinds[schema.GroupKind{Group: kind.Group, Kind: strings.TrimSuffix(kind.Kind, "List")}] = true
	}
	return r.Reader.List(ctx, list, options...)
}

// recordingWorkloads records reads from the workload cluster.
type recordingWorkloads struct {
	workloads
	reader *recordingReader
}

func (o recordingWorkloads) Reader(ctx context.Context, cluster engine.Key) (client.Reader, error) {
	reader, err := o.workloads.Reader(ctx, cluster)
	if err != nil {
		return nil, err
	}
	o.reader.Reader = reader
	return o.reader, nil
}
