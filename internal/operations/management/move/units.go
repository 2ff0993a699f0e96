// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// unit is a set of objects that only one management cluster may have.
type unit struct {
	root *object
	// members begin with the root, and have owners before their dependents.
	members []*object
	// shared are the other objects that the members need.
	shared []*object
	// tangled is set if another unit claims a member.
	tangled error
}

// labels reports whether a member has the label and the namespace of the unit's Cluster.
func (u *unit) labels(o *object) bool {
	return is(u.root, clusterKind) && o.GetNamespace() == u.root.GetNamespace() &&
		text(o.Object, "metadata", "labels", clusterv1.ClusterNameLabel) == u.root.GetName()
}

// secretPurposes are the suffixes of Secrets that users may create for a Cluster, without a label or an owner.
var secretPurposes = []string{"ca", "etcd", "sa", "proxy", "kubeconfig", "apiserver-etcd-client"}

func (g *graph) findUnits() {
	g.unitOf = map[*object]*unit{}
	linked := map[*object][]*object{}
	for _, o := range g.objects {
		if cluster := g.clusterOf(o); cluster != nil {
			linked[cluster] = append(linked[cluster], o)
		}
	}
	// A root that is in a move stays one, whatever has changed around it.
	for _, o := range g.objects {
		if is(o, clusterKind) || markOf(o).isOfRoot() {
			g.addUnit(o)
		}
	}
	for _, u := range g.units {
		g.join(u, slices.Concat(g.parts(u.root), linked[u.root]))
	}
	for _, o := range g.objects {
		leftOver := g.unitOf[o] == nil && g.isLabelled(o) && !isData(o) && !isAlwaysShared(o)
		if leftOver && len(g.owners(o))+len(g.referrers[o]) == 0 {
			g.join(g.addUnit(o), g.parts(o))
		}
	}
	g.assignData()
	for _, u := range g.units {
		u.members = append([]*object{u.root}, g.ownersFirst(u.members[1:])...)
		applying := slices.DeleteFunc(slices.Clone(g.selecting), func(o *object) bool { return !appliesTo(o, u.root) })
		u.shared = g.needs(u.members, append(applying, u.shared...))
	}
}

func (g *graph) isLabelled(o *object) bool { return g.kindOf(o).Labelled || hasMoveLabel(o) }

func (g *graph) addUnit(root *object) *unit {
	u := &unit{root: root, members: []*object{root}}
	g.units, g.unitOf[root] = append(g.units, u), u
	return u
}

// clusterOf returns the Cluster that an object names as its own; nil if there is none.
func (g *graph) clusterOf(o *object) *object {
	find := func(name string) *object { return g.byKey[key{clusterKind.GroupKind(), o.GetNamespace(), name}] }
	if is(o, hostKind) {
		return find(text(o.Object, "spec", "claim", "cluster"))
	}
	if name := cmp.Or(text(o.Object, "spec", "clusterName"), text(o.Object, "metadata", "labels", clusterv1.ClusterNameLabel)); find(name) != nil {
		return find(name)
	}
	for _, purpose := range secretPurposes {
		if name, ok := strings.CutSuffix(o.GetName(), "-"+purpose); ok && is(o, secretKind) && find(name) != nil {
			return find(name)
		}
	}
	return nil
}

// parts returns the objects that belong to the same unit as o.
func (g *graph) parts(o *object) []*object {
	parts := slices.Clone(g.dependents[o])
	for _, ref := range referencesOf(o) {
		if part := g.resolve(ref); part != nil && ref.isPart() && !isData(part) {
			parts = append(parts, part)
		}
	}
	// The hosts of bare-metal providers name the machine that uses them.
	for _, other := range g.referrers[o] {
		if text(other.Object, "spec", "consumerRef", "kind") == o.GetKind() && text(other.Object, "spec", "consumerRef", "name") == o.GetName() {
			parts = append(parts, other)
		}
	}
	return parts
}

func (g *graph) join(u *unit, objects []*object) {
	for _, o := range objects {
		switch other := g.unitOf[o]; {
		case other == u, other != nil && other.root == o:
		case isAlwaysShared(o), other != nil && isData(o):
			u.shared = append(u.shared, o)
		case other != nil:
			u.tangled = fmt.Errorf("%s belongs to both %s and %s; correct its labels or owner references", refTo(o), refTo(other.root), refTo(u.root))
			other.tangled = u.tangled
		default:
			g.unitOf[o], u.members = u, append(u.members, o)
			g.join(u, g.parts(o))
		}
	}
}

// assignData shares the data that several units use, and gives each unit the templates that only it uses. A Secret that is only
// referred to stays shared, because other programs may read it too.
func (g *graph) assignData() {
	for _, o := range g.objects {
		if !isData(o) {
			continue
		}
		u, users := g.unitOf[o], slices.Concat(g.owners(o), g.referrers[o])
		usedOutside := func(u *unit) bool {
			return slices.ContainsFunc(users, func(user *object) bool { return g.unitOf[user] != u })
		}
		switch {
		case u != nil && usedOutside(u):
			delete(g.unitOf, o)
			u.members, u.shared = slices.DeleteFunc(u.members, func(member *object) bool { return member == o }), append(u.shared, o)
		case u == nil && isTemplate(o) && len(users) > 0:
			u = g.unitOf[users[0]]
			if u != nil && !usedOutside(u) && o.GetNamespace() == u.root.GetNamespace() {
				g.unitOf[o], u.members = u, append(u.members, o)
			}
		}
	}
}

// needs returns the given shared objects and all others that they and the members need, owners first.
func (g *graph) needs(members, shared []*object) []*object {
	var found []*object
	seen := map[*object]bool{}
	var add func(objects []*object)
	add = func(objects []*object) {
		for _, o := range objects {
			// A release without its Cluster would act on a Cluster of the target with that name.
			if seen[o] || g.unitOf[o] != nil || is(o, charts.ReleaseKind) {
				continue
			}
			seen[o], found = true, append(found, o)
			// A class owns a template as one of its users, and the other users do not need that class.
			owners := slices.DeleteFunc(g.owners(o), func(owner *object) bool { return isTemplate(o) && is(owner, classKind) })
			add(slices.Concat(owners, g.referred[o], g.dependents[o]))
		}
	}
	add(shared)
	for _, member := range members {
		add(slices.Concat(g.owners(member), g.referred[member]))
	}
	return g.ownersFirst(found)
}

// appliesTo reports whether an object that selects Clusters can affect a root.
func appliesTo(o, root *object) bool {
	if !is(root, clusterKind) || o.GetNamespace() != root.GetNamespace() {
		return false
	}
	if is(o, drainRuleKind) {
		terms := objectsAt(o.Object, "spec", "machines")
		return len(terms) == 0 || slices.ContainsFunc(terms, func(term map[string]any) bool { return matches(term["clusterSelector"], root) })
	}
	if is(o, settings.Kind) {
		return settings.Selects(typed[configv1.ClusterSettings](o), typed[clusterv1.Cluster](root))
	}
	selector := field(o.Object, "spec", "clusterSelector")
	return matches(selector, root) && (!is(o, resourceSetKind) || !parseSelector(selector).Empty())
}

func (s Selection) includes(o *object) bool {
	return (s.Namespace == "" || o.GetNamespace() == s.Namespace) && (s.Name == "" || o.GetName() == s.Name && is(o, clusterKind))
}

// extras returns the classes, templates and the like of the selected namespaces. They are copied even if no cluster uses them.
func (g *graph) extras(s Selection) []*object {
	return g.needs(nil, slices.DeleteFunc(slices.Clone(g.objects), func(o *object) bool {
		return !s.includes(o) || o.GetDeletionTimestamp() != nil || !g.isLabelled(o) && !is(o, classKind) && !selectsClusters(o)
	}))
}

// bystanders returns the objects that stay near some units: the others in their namespaces, ExtensionConfigs, and referenced objects of
// kinds that do not move.
func (g *graph) bystanders(units []*unit) map[Ref]bool {
	found, namespaces, known := map[Ref]bool{}, map[string]bool{}, map[string]bool{secretKind.Kind: true, configMapKind.Kind: true}
	for kind := range g.kinds {
		known[kind.Kind] = true
	}
	for _, u := range units {
		namespaces[u.root.GetNamespace()] = true
		for _, o := range slices.Concat(u.members, u.shared) {
			for _, ref := range g.unresolved[o] {
				if !known[ref.Kind] {
					found[ref.Ref] = true
				}
			}
		}
	}
	for _, o := range g.objects {
		// Each namespace has this ConfigMap.
		isRootCA := o.GetName() == "kube-root-ca.crt"
		topLevel := g.unitOf[o] == nil || g.unitOf[o].root == o
		if namespaces[o.GetNamespace()] && topLevel && !isRootCA || is(o, extensionKind) {
			found[refTo(o)] = true
		}
	}
	return found
}
