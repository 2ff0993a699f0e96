// SPDX-License-Identifier: Apache-2.0

// Package findings gets the findings of package diagnosis for many clusters at once: for their list, and for Prometheus.
package findings

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// Lister returns all objects of a kind, with Go types or without; nil for a kind that it cannot have. Callers do not modify them.
type Lister = func(context.Context, schema.GroupKind) ([]client.Object, error)

type member struct {
	kind schema.GroupKind
	client.Object
}

// group has the objects of one Cluster. The key without a name has the objects that a namespace shares.
type group struct {
	members []member
	// cluster is nil for a group without one.
	cluster client.Object
	// version changes with each member.
	version uint64
}

// groups also has ClusterSettings, under their keys in place of a name.
type groups struct {
	byKey map[client.ObjectKey]*group
	// hasSettings is true if there are any. settingsHidden is true if the Lister may lack some.
	hasSettings, settingsHidden bool
}

var seed = maphash.MakeSeed()

// readGroups lists each kind once, and converts as few objects as possible.
func readGroups(ctx context.Context, list Lister) (groups, error) {
	all, kinds := groups{byKey: map[client.ObjectKey]*group{}}, clustertree.Kinds()
	kinds = append(kinds, clustertree.HostMachineKind.GroupKind())
	for i := 0; i < len(kinds); i++ {
		objects, err := list(ctx, kinds[i])
		if err != nil {
			return all, fmt.Errorf("list %s: %w", kinds[i].Kind, err)
		}
		if kinds[i] == settings.Kind.GroupKind() {
			all.hasSettings, all.settingsHidden = len(objects) > 0, objects == nil
		}
		for _, object := range objects {
			all.add(member{kinds[i], object})
			for _, reference := range referencesOf(object) {
				// The group of a provider has a dot, which keeps Secrets out.
				if kind := contract.RefFrom(reference).GroupKind(); strings.Contains(kind.Group, ".") && !slices.Contains(kinds, kind) {
					kinds = append(kinds, kind)
				}
			}
		}
	}
	return all, nil
}

func referencesOf(object client.Object) []clusterv1.ContractVersionedObjectReference {
	var spec *clusterv1.MachineSpec
	switch object := object.(type) {
	case *clusterv1.Cluster:
		return []clusterv1.ContractVersionedObjectReference{object.Spec.InfrastructureRef, object.Spec.ControlPlaneRef}
	case *clusterv1.Machine:
		spec = &object.Spec
	case *clusterv1.MachinePool:
		spec = &object.Spec.Template.Spec
	default:
		return nil
	}
	return []clusterv1.ContractVersionedObjectReference{spec.InfrastructureRef, spec.Bootstrap.ConfigRef}
}

func (all groups) add(m member) {
	key := client.ObjectKey{Namespace: m.GetNamespace()}
	switch m.kind {
	case clustertree.ClusterKind.GroupKind(), clustertree.ClusterResourceSetBindingKind.GroupKind():
		key.Name = m.GetName()
	case settings.Kind.GroupKind():
		for _, key.Name = range clustertree.KeysOfSettings(m.Object) {
			all.addTo(key, m)
		}
		return
	case clustertree.ClusterResourceSetKind.GroupKind(), charts.ChartKind.GroupKind(), windows.PolicyKind.GroupKind():
	default:
		key.Name = m.GetLabels()[clusterv1.ClusterNameLabel]
		if key.Name == "" {
			key.Name = clustertree.ClusterNameOf(m.content())
		}
	}
	if key.Name == "" {
		m.Object = m.content() // once for all clusters
	}
	all.addTo(key, m)
}

func (all groups) addTo(key client.ObjectKey, m member) {
	if all.byKey[key] == nil {
		all.byKey[key] = &group{}
	}
	g := all.byKey[key]
	g.members = append(g.members, m)
	if m.kind == clustertree.ClusterKind.GroupKind() {
		g.cluster = m.Object
	}
	g.version += maphash.Comparable(seed, [3]string{m.kind.Kind, m.GetName(), m.GetResourceVersion()})
}

func (m member) content() *unstructured.Unstructured {
	if object, untyped := m.Object.(*unstructured.Unstructured); untyped {
		return object
	}
	typed, object := m.DeepCopyObject().(client.Object), &unstructured.Unstructured{}
	typed.SetManagedFields(nil)
	object.Object, _ = runtime.DefaultUnstructuredConverter.ToUnstructured(typed)  // all API types can be converted
	object.SetGroupVersionKind(m.kind.WithVersion(clusterv1.GroupVersion.Version)) // a tree ignores the version
	return object
}

// of returns the group of a Cluster, that of its namespace, and the groups of the settings that may concern it.
func (all groups) of(cluster client.ObjectKey) (found []*group) {
	names := []string{cluster.Name, ""}
	if all.hasSettings {
		names = append(names, clustertree.KeysForCluster(all.byKey[cluster].cluster)...)
	}
	for _, name := range names {
		if g := all.byKey[client.ObjectKey{Namespace: cluster.Namespace, Name: name}]; g != nil {
			found = append(found, g)
		}
	}
	return found
}

// version changes with each object of a Cluster's tree.
func (all groups) version(cluster client.ObjectKey) (sum uint64) {
	for _, g := range all.of(cluster) {
		sum += g.version
	}
	return sum
}

func (all groups) tree(cluster client.ObjectKey) (clustertree.Tree, error) {
	var objects []*unstructured.Unstructured
	seen := map[client.Object]bool{} // settings are in two groups
	for _, g := range all.of(cluster) {
		for _, m := range g.members {
			if !seen[m.Object] {
				objects, seen[m.Object] = append(objects, m.content()), true
			}
		}
	}
	tree, err := clustertree.New(objects, cluster.Name)
	tree.SettingsHidden = all.settingsHidden
	return tree, err
}

func (all groups) examine(cluster client.ObjectKey, now time.Time) (found verdict, err error) {
	tree, err := all.tree(cluster)
	if err != nil {
		return found, err
	}
	tree.Now = now
	found.findings = diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster))
	if len(found.findings) > 0 || tree.HasOutcomes() {
		found.expires = now.Add(time.Minute)
	}
	return found, nil
}
