// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// addPoolMachines counts the machines of the pools that a step has changed, from the earlier states of the written objects.
// The provider decides whether a changed infrastructure pool needs new hosts; the forecast assumes that it does.
func (s *Simulator) addPoolMachines(effect *ClusterEffect, written map[plan.Ref]*unstructured.Unstructured) {
	kind := schema.GroupKind{Group: clusterGroup, Kind: clusterv1.MachinePoolKind}
	pools := map[client.ObjectKey]bool{}
	for ref, before := range written {
		key := client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}
		after := s.Store.Find(ref.GroupKind(), key)
		if before == nil || after == nil {
			continue
		}
		differs := func(prefix string) bool {
			return slices.ContainsFunc(Diff(before, after).Fields, func(change FieldChange) bool { return strings.HasPrefix(change.Path, prefix) })
		}
		poolRollsOut := ref.GroupKind() == kind &&
			(differs("spec.template.spec.version") || differs("spec.template.spec.bootstrap") || leavesFailureDomain(before, after))
		if poolRollsOut {
			pools[key] = true
		} else if owners := engine.OwnerKeys(after, kind); len(owners) > 0 && differs("spec") {
			pools[owners[0]] = true
		}
	}
	for key := range pools {
		if pool := s.Store.Find(kind, key); pool != nil {
			replicas, _, _ := unstructured.NestedInt64(pool.Object, "status", "replicas")
			effect.Workers += int32(replicas)
			effect.rollingOut = append(effect.rollingOut, pool.GetUID())
		}
	}
}

// leavesFailureDomain reports whether hosts of a MachinePool can be in a failure domain that it no longer allows.
func leavesFailureDomain(before, after *unstructured.Unstructured) bool {
	old, _, _ := unstructured.NestedStringSlice(before.Object, "spec", "failureDomains")
	allowed, _, _ := unstructured.NestedStringSlice(after.Object, "spec", "failureDomains")
	return len(allowed) > 0 && (len(old) == 0 || slices.ContainsFunc(old, func(domain string) bool { return !slices.Contains(allowed, domain) }))
}

// deletions describes the deleted workers and health checks. Unused templates are of no interest.
func deletions(actions []plan.Action) []string {
	var texts []string
	for _, action := range actions {
		if deletion, ok := action.(plan.Delete); ok && deletion.Ref.Group == clusterGroup {
			texts = append(texts, "deletes a "+deletion.Ref.Kind)
		}
	}
	return texts
}
