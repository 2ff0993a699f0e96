// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// dependency is a query that a reconcile has made, with the number of changes until then.
type dependency struct {
	store *apistore.Store
	apistore.Query
	changeCount uint64
	// facts are the parts of the one object that matter to the controller; nil if all may matter.
	facts *string
}

// recordRead adds a query to the dependencies of the current reconcile.
func (s *Simulator) recordRead(store *apistore.Store, query apistore.Query) {
	s.reads = append(s.reads, dependency{store, query, store.Changes(query), s.relevantFacts(s.currentController, store, query)})
}

// dependenciesChanged reports whether another reconcile may have another result.
func (s *Simulator) dependenciesChanged(controller int, queries []dependency) bool {
	for i := range queries {
		dep := &queries[i]
		changes := dep.store.Changes(dep.Query)
		if changes == dep.changeCount {
			continue
		}
		if facts := s.relevantFacts(controller, dep.store, dep.Query); dep.facts == nil || facts == nil || *facts != *dep.facts {
			return true
		}
		dep.changeCount = changes
	}
	return false
}

type factsKey struct {
	controller int
	store      *apistore.Store
	apistore.Query
}

// cachedFacts are the relevant facts of one state of an object.
type cachedFacts struct {
	object *unstructured.Unstructured
	facts  *string
}

type factsFuncKey struct {
	controller int
	kind       schema.GroupVersionKind
}

// relevantFacts returns the facts of an object that matter to a controller; nil if all may matter. Many
// reconciles read the same Cluster, so the result for its current state is cached.
func (s *Simulator) relevantFacts(controller int, store *apistore.Store, query apistore.Query) *string {
	existing := store.Find(query.Kind, query.Name)
	if existing == nil {
		return nil
	}
	funcKey := factsFuncKey{controller, existing.GroupVersionKind()}
	extract, known := s.factsFuncs[funcKey]
	if !known {
		extract = s.steppers[controller].Fingerprint(funcKey.kind)
		s.factsFuncs[funcKey] = extract
	}
	if extract == nil {
		return nil
	}
	key := factsKey{controller, store, query}
	if last := s.factsCache[key]; last.object == existing {
		return last.facts
	}
	typed := store.Typed(existing)
	if typed == nil {
		return nil
	}
	facts := string(existing.GetUID()) + extract(typed)
	s.factsCache[key] = cachedFacts{existing, &facts}
	return &facts
}

// trackingClient records the queries of controllers.
type trackingClient struct {
	*apistore.Store
	simulator *Simulator
}

func (c trackingClient) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	if kind, err := c.GroupVersionKindFor(into); err == nil {
		c.simulator.recordRead(c.Store, apistore.Query{Kind: kind.GroupKind(), Name: key})
	}
	return c.Store.Get(ctx, key, into, options...)
}

func (c trackingClient) List(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	err := c.Store.List(ctx, into, options...)
	if query, problem := c.QueryOf(into, options); problem == nil {
		c.simulator.recordRead(c.Store, query)
	}
	return err
}

// Queries for these kinds depend on the state of a workload cluster outside its objects.
var (
	connectionKind  = schema.GroupKind{Kind: "connection"}
	etcdMembersKind = schema.GroupKind{Kind: "etcd members"}
)
