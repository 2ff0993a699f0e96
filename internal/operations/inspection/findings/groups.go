// SPDX-License-Identifier: Apache-2.0

// Package findings gets the findings of package diagnosis for many clusters at once: for their list, and for Prometheus.
package findings

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// Lister returns all objects of a kind, with Go types or without; none for a kind that it cannot have. Callers do not modify them.
type Lister = func(context.Context, schema.GroupKind) ([]client.Object, error)

type member struct {
	kind schema.GroupKind
	client.Object
}

// group has the objects of one Cluster. The key without a name has the objects that a namespace shares.
type group struct {
	members    []member
	hasCluster bool
	// version changes with each member.
	version uint64
}

type groups map[client.ObjectKey]*group

var seed = maphash.MakeSeed()

// readGroups lists each kind once, and converts as few objects as possible.
func readGroups(ctx context.Context, list Lister) (groups, error) {
	all, kinds := groups{}, clustertree.Kinds()
	kinds = append(kinds, clustertree.HostMachineKind.GroupKind())
	for i := 0; i < len(kinds); i++ {
		objects, err := list(ctx, kinds[i])
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", kinds[i].Kind, err)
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
	case clustertree.ClusterResourceSetKind.GroupKind(), charts.ChartKind.GroupKind(), windows.PolicyKind.GroupKind():
	default:
		if key.Name = m.GetLabels()[clusterv1.ClusterNameLabel]; key.Name == "" {
			key.Name = clustertree.ClusterNameOf(m.content())
		}
	}
	if key.Name == "" {
		m.Object = m.content() // once for all clusters
	}
	if all[key] == nil {
		all[key] = &group{}
	}
	g := all[key]
	g.members, g.hasCluster = append(g.members, m), g.hasCluster || m.kind == clustertree.ClusterKind.GroupKind()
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

func (all groups) shared(cluster client.ObjectKey) group {
	return ptr.Deref(all[client.ObjectKey{Namespace: cluster.Namespace}], group{})
}

func (all groups) examine(cluster client.ObjectKey) ([]diagnosis.Finding, error) {
	var objects []*unstructured.Unstructured
	for _, m := range slices.Concat(all[cluster].members, all.shared(cluster).members) {
		objects = append(objects, m.content())
	}
	tree, err := clustertree.New(objects, cluster.Name)
	if err != nil {
		return nil, err
	}
	return diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster)), nil
}
