// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var (
	clusterKind     = clustertree.ClusterKind.GroupKind()
	classKind       = clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind).GroupKind()
	hostKind        = clustertree.HostKind.GroupKind()
	eventKind       = clustertree.EventKind.GroupKind()
	resourceSetKind = clustertree.ClusterResourceSetKind.GroupKind()
	chartKind       = charts.ChartKind.GroupKind()
	settingsKind    = settings.Kind.GroupKind()
	// sharedKinds belong to no single cluster.
	sharedKinds = []schema.GroupKind{hostKind, classKind, chartKind, resourceSetKind, settingsKind, windows.PolicyKind.GroupKind()}
)

type objectKey struct {
	kind            schema.GroupKind
	namespace, name string
}

func keyOf(object *unstructured.Unstructured) objectKey {
	return objectKey{object.GroupVersionKind().GroupKind(), object.GetNamespace(), object.GetName()}
}

type objectSet = map[objectKey]*unstructured.Unstructured

// index finds the objects of one cluster without reading the others. Stored objects are never modified.
type index struct {
	byKind map[schema.GroupKind]objectSet
	// byParent has events by their object, and other objects by their Cluster.
	byParent map[objectKey]objectSet
	// bySelection has Clusters and ClusterSettings by their kind, their namespace, and the keys that join the two.
	bySelection map[objectKey]objectSet
}

func newIndex() *index {
	return &index{map[schema.GroupKind]objectSet{}, map[objectKey]objectSet{}, map[objectKey]objectSet{}}
}

func (x *index) get(key objectKey) *unstructured.Unstructured { return x.byKind[key.kind][key] }

func (x *index) set(key objectKey, object *unstructured.Unstructured) {
	if before := x.get(key); before != nil {
		delete(x.byKind[key.kind], key)
		remove(x.byParent, parentOf(before), key)
		for _, selection := range selectionKeys(before) {
			remove(x.bySelection, objectKey{key.kind, key.namespace, selection}, key)
		}
	}
	if object != nil {
		insert(x.byKind, key.kind, key, object)
		insert(x.byParent, parentOf(object), key, object)
		for _, selection := range selectionKeys(object) {
			insert(x.bySelection, objectKey{key.kind, key.namespace, selection}, key, object)
		}
	}
}

func selectionKeys(object *unstructured.Unstructured) []string {
	switch keyOf(object).kind {
	case clusterKind:
		return clustertree.KeysForCluster(object)
	case settingsKind:
		return clustertree.KeysOfSettings(object)
	}
	return nil
}

// counterparts returns the ClusterSettings that may concern a Cluster, or the Clusters that ClusterSettings may concern.
func (x *index) counterparts(object *unstructured.Unstructured, kind schema.GroupKind) objectSet {
	found := objectSet{}
	for _, selection := range selectionKeys(object) {
		maps.Copy(found, x.bySelection[objectKey{kind, object.GetNamespace(), selection}])
	}
	return found
}

func remove(groups map[objectKey]objectSet, group, key objectKey) {
	delete(groups[group], key)
	if len(groups[group]) == 0 {
		delete(groups, group)
	}
}

func insert[K comparable](groups map[K]objectSet, group K, key objectKey, object *unstructured.Unstructured) {
	if groups[group] == nil {
		groups[group] = objectSet{}
	}
	groups[group][key] = object
}

func parentOf(object *unstructured.Unstructured) objectKey {
	switch key := keyOf(object); {
	case key.kind == eventKind:
		return referenceAt(object, "regarding")
	case slices.Contains(sharedKinds, key.kind):
		return objectKey{}
	default:
		return objectKey{clusterKind, key.namespace, clustertree.ClusterNameOf(object)}
	}
}

// clusterOf returns the name of the Cluster that an object belongs to; empty for none.
func (x *index) clusterOf(object *unstructured.Unstructured) string {
	parent := parentOf(object)
	if subject := x.get(parent); subject != nil {
		parent = parentOf(subject)
	}
	if parent.kind != clusterKind {
		return ""
	}
	return parent.name
}

// ofCluster returns a Cluster, followed by its objects and their events; nothing if it does not exist.
func (x *index) ofCluster(cluster client.ObjectKey) (all []*unstructured.Unstructured) {
	seen := sets.New[objectKey]()
	var add func(objectKey)
	add = func(key objectKey) {
		object := x.get(key)
		if object == nil || seen.Has(key) {
			return
		}
		seen.Insert(key)
		all = append(all, object)
		// New objects of providers have no label yet.
		for _, next := range slices.AppendSeq(references(object), maps.Keys(x.byParent[key])) {
			add(next)
		}
	}
	add(objectKey{clusterKind, cluster.Namespace, cluster.Name})
	if all == nil {
		return nil
	}
	for key := range x.byKind[resourceSetKind] {
		if key.namespace == cluster.Namespace {
			add(key)
		}
	}
	for key, chart := range x.byKind[chartKind] {
		if key.namespace == cluster.Namespace {
			all = append(all, chart) // its events are about all its clusters
		}
	}
	for key := range x.byKind[windows.PolicyKind.GroupKind()] {
		if key.namespace == cluster.Namespace {
			add(key)
		}
	}
	return slices.AppendSeq(all, maps.Values(x.counterparts(all[0], settingsKind)))
}

var referencePaths = [][]string{
	{"spec", "infrastructureRef"}, {"spec", "controlPlaneRef"}, {"spec", "bootstrap", "configRef"},
	{"spec", "template", "spec", "infrastructureRef"}, {"spec", "template", "spec", "bootstrap", "configRef"},
}

// references returns the objects of providers that an object refers to. A provider's group has a dot, which keeps Secrets out.
func references(object *unstructured.Unstructured) (found []objectKey) {
	for _, path := range referencePaths {
		if key := referenceAt(object, path...); strings.Contains(key.kind.Group, ".") {
			found = append(found, key)
		}
	}
	return found
}

func referenceAt(object *unstructured.Unstructured, path ...string) objectKey {
	value, _, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
	reference, _ := value.(map[string]any)
	name, _ := reference["name"].(string)
	return objectKey{clustertree.ReferenceKind(reference), object.GetNamespace(), name}
}
