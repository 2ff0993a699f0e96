// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// contentReader returns the real Secrets and ConfigMaps of charts, as they are after the apply. The copy has only placeholders.
type contentReader struct {
	*apistore.Store
	CopyResult
	source client.Reader
	known  map[string]*unstructured.Unstructured
	// pruned has display names.
	pruned sets.Set[string]
	// failed is set by an error that the controllers, with their rights, may not have.
	failed bool
}

func newContentReader(store *apistore.Store, options ForecastOptions, pruned sets.Set[string]) *contentReader {
	r := &contentReader{Store: store, source: options.Source.Reader, known: map[string]*unstructured.Unstructured{}, pruned: pruned}
	for _, run := range options.DryRuns {
		r.known[displayName(run.After.GetKind(), client.ObjectKeyFromObject(run.After))] = run.After
	}
	return r
}

func (r *contentReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	kind, err := r.GroupVersionKindFor(into)
	if err != nil || kind != secretKind && kind != configMapKind {
		return r.Store.Get(ctx, key, into, options...)
	}
	name := displayName(kind.Kind, key)
	if r.pruned.Has(name) {
		return apierrors.NewNotFound(schema.GroupResource{Resource: strings.ToLower(kind.Kind) + "s"}, key.Name)
	}
	if r.known[name] == nil {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(kind)
		if err := r.source.Get(ctx, key, object); err != nil {
			if client.IgnoreNotFound(err) != nil {
				r.failed = true
				r.addNote("%s was not read (%s), so this plan may lack changes of Helm charts.", name, err)
			}
			return err
		}
		r.known[name] = object
	}
	if runtime.DefaultUnstructuredConverter.FromUnstructured(r.known[name].Object, into) != nil {
		return fmt.Errorf("%s is invalid", name) // the error could quote its data
	}
	return nil
}

func (r *contentReader) getter(ctx context.Context) charts.Getter {
	return func(key client.ObjectKey, into plan.Object) error { return r.Get(ctx, key, into) }
}
