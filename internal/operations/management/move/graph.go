// SPDX-License-Identifier: Apache-2.0

package move

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

// graph has the objects of one side, and the links between them.
type graph struct {
	kinds   map[schema.GroupKind]Kind
	objects []*object
	byKey   map[key]*object
	byUID   map[types.UID]*object
	byName  map[Ref][]*object
	// dependents follows owner references; referred and referrers follow the references in specs.
	dependents, referred, referrers map[*object][]*object
	// unresolved are the references to objects that the graph lacks.
	unresolved map[*object][]reference
	// served are the kinds that a server has listed.
	served map[schema.GroupKind]bool

	// selecting are the objects that select Clusters.
	selecting []*object
	hosts     []*object

	units  []*unit
	unitOf map[*object]*unit
}

func newGraph(kinds []Kind, objects []*object) *graph {
	g := &graph{
		kinds: map[schema.GroupKind]Kind{}, objects: slices.Clone(objects), byKey: map[key]*object{}, byUID: map[types.UID]*object{}, byName: map[Ref][]*object{},
		dependents: map[*object][]*object{}, referred: map[*object][]*object{}, referrers: map[*object][]*object{}, unresolved: map[*object][]reference{},
	}
	for _, kind := range kinds {
		g.kinds[kind.GroupKind()] = kind
	}
	slices.SortStableFunc(g.objects, func(a, b *object) int { return compareRefs(refTo(a), refTo(b)) })
	for _, o := range g.objects {
		g.byKey[keyOf(o)], g.byUID[o.GetUID()] = o, o
		g.byName[refTo(o)] = append(g.byName[refTo(o)], o)
	}
	for _, o := range g.objects {
		for _, owner := range g.owners(o) {
			g.dependents[owner] = append(g.dependents[owner], o)
		}
		for _, ref := range referencesOf(o) {
			if other := g.resolve(ref); other == nil {
				g.unresolved[o] = append(g.unresolved[o], ref)
			} else if other != o {
				g.referred[o], g.referrers[other] = append(g.referred[o], other), append(g.referrers[other], o)
			}
		}
	}
	g.selecting = slices.DeleteFunc(slices.Clone(g.objects), func(o *object) bool { return !selectsClusters(o) })
	g.hosts = ofKind(g.objects, hostKind)
	g.findUnits()
	return g
}

// owners omits owners of other kinds, such as the objects of GitOps tools. They stay, so copies lose these references.
func (g *graph) owners(o *object) []*object {
	var owners []*object
	for _, ref := range o.GetOwnerReferences() {
		if owner := g.byUID[ref.UID]; owner != nil {
			owners = append(owners, owner)
		}
	}
	return owners
}

func (g *graph) resolve(ref reference) *object {
	for _, namespace := range []string{ref.Namespace, ""} {
		for _, o := range g.byName[Ref{ref.Kind, namespace, ref.Name}] {
			if ref.group == "" || ref.group == o.GroupVersionKind().Group {
				return o
			}
		}
	}
	return nil
}

// leaves reports whether the objects of a namespace refer to others. A cluster-wide identity owns Secrets in any namespace.
func (g *graph) leaves(namespace string) bool {
	return slices.ContainsFunc(g.objects, func(o *object) bool {
		return o.GetNamespace() == namespace && (slices.ContainsFunc(g.unresolved[o], func(ref reference) bool { return ref.Namespace != namespace }) ||
			slices.ContainsFunc(g.referred[o], func(other *object) bool { return other.GetNamespace() == "" }))
	})
}

func (g *graph) kindOf(o *object) Kind { return g.kinds[keyOf(o).GroupKind] }

// ownersFirst sorts objects so that each follows its owners among them. In a cycle, one of them comes before its owner.
func (g *graph) ownersFirst(objects []*object) []*object {
	waiting := make(map[*object]bool, len(objects))
	for _, o := range objects {
		waiting[o] = true
	}
	sorted := make([]*object, 0, len(objects))
	var add func(*object)
	add = func(o *object) {
		if !waiting[o] {
			return
		}
		delete(waiting, o)
		for _, owner := range g.owners(o) {
			add(owner)
		}
		sorted = append(sorted, o)
	}
	for _, o := range objects {
		add(o)
	}
	return sorted
}
