// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// playedCluster is an effect that holds for all Clusters with the same fingerprint.
type playedCluster struct {
	cluster types.NamespacedName
	effect  ClusterEffect
	objects topologyObjects
}

// classEffects simulates one of the Clusters that differ only in their identities, unless inFull is set.
func (s *Simulator) classEffects(ctx context.Context, clusters []types.NamespacedName, inFull bool) ([]ClusterEffect, error) {
	effects, played, objects := []ClusterEffect{}, map[string]playedCluster{}, s.objectsByCluster()
	s.simulatedAs = map[types.NamespacedName]types.NamespacedName{}
	uniform := map[types.NamespacedName]bool{}
	for _, stored := range s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: clusterv1.ClusterClassKind}) {
		class, ok := s.Store.Typed(stored).(*clusterv1.ClusterClass)
		uniform[client.ObjectKeyFromObject(stored)] = ok && !inFull && !readsIdentity(class)
	}
	for _, key := range clusters {
		fingerprint := ""
		if cluster := s.findCluster(key); cluster != nil && uniform[topology.ClassOf(cluster)] {
			fingerprint = objects[key].fingerprint(cluster)
		}
		if model, found := played[fingerprint]; found {
			effects, s.simulatedAs[key] = append(effects, model.effectOn(key, objects[key])), model.cluster
			continue
		}
		effect, err := s.classEffect(ctx, key)
		if err != nil {
			return nil, err
		}
		if fingerprint != "" && s.holdsForEquals(effect, objects[key]) {
			played[fingerprint] = playedCluster{key, effect, objects[key]}
		}
		effects = append(effects, effect)
	}
	return effects, nil
}

func (p playedCluster) effectOn(cluster types.NamespacedName, objects topologyObjects) ClusterEffect {
	effect := p.effect
	effect.Cluster, effect.Changes, effect.Ways, effect.rollingOut = cluster.String(), slices.Clone(effect.Changes), slices.Clone(effect.Ways), nil
	for _, uid := range p.effect.rollingOut {
		at := slices.IndexFunc(p.objects, func(object *unstructured.Unstructured) bool { return object.GetUID() == uid })
		effect.rollingOut = append(effect.rollingOut, objects[at].GetUID())
	}
	return effect
}

// holdsForEquals is false if an effect may depend on something that fingerprints leave out: on an extension, on a policy for snapshots,
// on a name, also that of a new object, or on the endpoint.
func (s *Simulator) holdsForEquals(effect ClusterEffect, objects topologyObjects) bool {
	stopped := effect.Refused != "" || effect.Postponed != ""
	irreversible := slices.ContainsFunc(effect.Ways, func(way Way) bool { return way.Irreversible })
	createsObjects := slices.ContainsFunc(effect.Changes, func(change string) bool { return strings.HasPrefix(change, newObjectPrefix) })
	if stopped || len(s.extensions.Notes) > 0 || irreversible || createsObjects {
		return false
	}
	text, owners := effect.text(), slices.Clone(effect.rollingOut)
	for _, before := range objects {
		after := cmp.Or(s.Store.Find(before.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(before)), before)
		if strings.Contains(text, before.GetName()) || statesEndpoint(before) || statesEndpoint(after) {
			return false
		}
		owners = slices.DeleteFunc(owners, func(uid types.UID) bool { return uid == before.GetUID() })
	}
	return len(owners) == 0
}

func statesEndpoint(object *unstructured.Unstructured) bool {
	return plan.Manages(object, topology.FieldManager, "spec", "controlPlaneEndpoint")
}

// objectsByCluster returns the objects on which the effects depend. MachineSets only keep unused templates from their deletion, which is no effect.
func (s *Simulator) objectsByCluster() map[types.NamespacedName]topologyObjects {
	found := map[types.NamespacedName]topologyObjects{}
	for _, kind := range s.Store.Kinds() {
		if kind.Group == clusterGroup && (kind.Kind == clusterv1.MachineKind || kind.Kind == clusterv1.MachineSetKind) {
			continue
		}
		for _, object := range s.Store.All(kind) {
			labels := object.GetLabels()
			name, _, _ := unstructured.NestedString(object.Object, "spec", "clusterName")
			if kind.Group == clusterGroup && kind.Kind == clusterv1.ClusterKind {
				name = object.GetName()
			}
			if _, owned := labels[clusterv1.ClusterTopologyOwnedLabel]; kind.Group == clusterGroup || owned && len(engine.OwnerKeys(object, machineGroupKind)) == 0 {
				key := types.NamespacedName{Namespace: object.GetNamespace(), Name: cmp.Or(name, labels[clusterv1.ClusterNameLabel])}
				found[key] = append(found[key], object)
			}
		}
	}
	for _, objects := range found {
		slices.SortStableFunc(objects, compareRoles)
	}
	return found
}

// compareRoles orders objects without regard to the random parts of their names.
func compareRoles(a, b *unstructured.Unstructured) int {
	if order := strings.Compare(a.GetKind(), b.GetKind()); order != 0 {
		return order
	}
	return cmp.Or(strings.Compare(topology.GroupOf(a).Name, topology.GroupOf(b).Name), strings.Compare(topology.SpecHash(a), topology.SpecHash(b)))
}
