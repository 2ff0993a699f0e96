// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// recordFailure records the last failure on its resource, unless it is already recorded or does not concern a
// resource.
func recordFailure(s bindingState, due []resource) []plan.Action {
	for _, r := range due {
		actions, _ := workloadWrites(s, r)
		if !slices.ContainsFunc(actions, s.LastFailure.Of) {
			continue
		}
		record := newBindingRecord(s)
		record.markNotApplied(r, notApplied{
			Cause: s.LastFailure.Action + ": " + s.LastFailure.Message, Since: s.LastFailure.At, LastAttempt: s.LastFailure.At, Hash: r.content.Hash,
			NeedsAction: refusesContent(s.LastFailure),
		})
		return writeBinding(s, record, "to record the failed attempt")
	}
	return nil
}

// refusesContent reports whether the workload cluster has found a mistake in an object. An apply with an unknown field has no reason of its own.
func refusesContent(failure *plan.Failure) bool {
	reason := metav1.StatusReason(failure.Reason)
	return reason == metav1.StatusReasonInvalid || reason == metav1.StatusReasonBadRequest || foreign.ApplyViolatesSchema(failure.Message)
}

// resourceActions returns the writes for one resource, followed by the update of the binding.
func resourceActions(s bindingState, r resource) []plan.Action {
	record := newBindingRecord(s)
	if conflict, found := findConflict(s, r); found {
		record.markNotApplied(r, notApplied{Cause: conflict.message(), Since: s.Now, NeedsAction: true})
		return writeBinding(s, record, "to record why it is not applied")
	}
	if cause := s.LookupErrors[resourceID(r.ref)]; cause != "" {
		record.markNotApplied(r, notApplied{Cause: cause, Since: s.Now, LastAttempt: s.Now, Hash: r.content.Hash})
		return writeBinding(s, record, "to record the failed attempt")
	}
	if len(s.Lookups[resourceID(r.ref)]) != len(r.content.Objects) {
		return nil // not looked up yet: another resource is first
	}
	actions, unserved := workloadWrites(s, r)
	if len(unserved) == 0 {
		record.markApplied(r, writeTime(s))
		return append(actions, writeBinding(s, record, "to record that it is applied")...)
	}
	if reconciles(r.set) && r.reason.Hash == r.content.Hash && slices.Equal(r.reason.UnservedKinds, unserved) {
		actions = nil // all served kinds are already applied
	}
	record.markNotApplied(r, notApplied{
		Cause: "the workload cluster does not serve " + strings.Join(unserved, ", ") + " yet", Since: writeTime(s),
		Hash: r.content.Hash, UnservedKinds: unserved,
	})
	return append(actions, writeBinding(s, record, "to record why it is not applied")...)
}

// conflict is an object that another resource contains too, with different content.
type conflict struct {
	object objectID
	other  resource
}

func (c conflict) message() string {
	return fmt.Sprintf("it contains %s, and so does %s of ClusterResourceSet %s, with different content; remove one", c.object, resourceID(c.other.ref), c.other.set.Name)
}

// findConflict looks for resources with the strategy Reconcile that would overwrite each other. The resource
// that was applied first continues. The strategy ApplyOnce never changes existing objects, so it has no
// conflicts.
func findConflict(s bindingState, r resource) (found conflict, ok bool) {
	if !reconciles(r.set) {
		return found, false
	}
	objects := map[objectID]*unstructured.Unstructured{}
	for _, object := range r.content.Objects {
		objects[objectIDOf(object)] = object
	}
	isEarlier := true
	for _, other := range s.resources {
		if other.set == r.set && other.ref == r.ref {
			isEarlier = false
			continue
		}
		if !reconciles(other.set) || other.ref == r.ref || other.pending && !isEarlier {
			continue
		}
		for _, object := range other.content.Objects {
			id := objectIDOf(object)
			if own := objects[id]; own != nil && !equality.Semantic.DeepEqual(own.Object, object.Object) {
				return conflict{object: id, other: other}, true
			}
		}
	}
	return found, false
}

// workloadWrites returns the writes to the workload cluster, and the kinds that it does not serve.
func workloadWrites(s bindingState, r resource) (actions []plan.Action, unserved []string) {
	cluster := types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}
	reason := "ClusterResourceSet " + r.set.Name + " names " + resourceID(r.ref)
	isNetwork := r.ref == addonsv1.ResourceRef{Kind: "ConfigMap", Name: network.ConfigMapName}
	for i, lookup := range s.Lookups[resourceID(r.ref)] {
		object := r.content.Objects[i]
		switch {
		case lookup.UnknownKind:
			if kind := object.GetKind() + " in " + object.GetAPIVersion(); !slices.Contains(unserved, kind) {
				unserved = append(unserved, kind)
			}
		case isNetwork && lookup.Addon == addons.Policies: // the plain manifest would take the rights that the agent needs for policies
		case isNetwork && object.GetKind() == "DaemonSet" && object.GetName() == addons.Network && addons.StartsEncrypted(s.Cluster):
		case reconciles(r.set), lookup.Yields:
			if isNetwork { // the add-on may take the object over at any time
				object = object.DeepCopy()
				object.SetResourceVersion(lookup.ResourceVersion)
			}
			actions = append(actions, plan.Apply{Object: withNamespace(object, lookup), MayCreate: true, Cluster: cluster, Reason: reason})
		case !lookup.Exists:
			actions = append(actions, plan.Create{Object: withNamespace(object, lookup), Cluster: cluster, Reason: reason})
		}
	}
	return actions, unserved
}

// withNamespace sets the default namespace on namespaced objects.
func withNamespace(object *unstructured.Unstructured, lookup Lookup) *unstructured.Unstructured {
	if !lookup.Namespaced || object.GetNamespace() != "" {
		return object
	}
	object = object.DeepCopy()
	object.SetNamespace(metav1.NamespaceDefault)
	return object
}
