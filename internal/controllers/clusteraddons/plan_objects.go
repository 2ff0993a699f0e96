// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// addon plans the objects of one add-on.
type addon struct {
	Found
	name, version string
	cluster       types.NamespacedName
}

func (a addon) install(objects []*unstructured.Unstructured) step {
	next, obsolete := step{entry: addons.Entry{State: addons.Installed}, healing: a.heal()}, slices.Clone(a.Objects)
	if a.Rival != "" {
		next.entry = addons.Entry{State: addons.Aside, Detail: a.Rival}
	}
	for _, object := range objects {
		at := slices.IndexFunc(obsolete, func(live metav1.PartialObjectMetadata) bool {
			return live.Kind == object.GetKind() && identity(&live) == identity(object)
		})
		switch {
		case at >= 0:
			next.actions = append(next.actions, a.write(a.complete(object), &obsolete[at])...)
			obsolete = slices.Delete(obsolete, at, at+1)
		case slices.Contains(a.Unserved, object.GetKind()):
			next.entry.State, next.recheck = addons.Changing, startRecheck
		case object.GetKind() == addons.APIServiceKind.Kind && !a.Serves:
			// An API without a server breaks discovery, and with it the deletion of namespaces.
			next.entry.State = addons.Changing
		default:
			next.actions = append(next.actions, a.write(a.complete(object), nil)...)
		}
	}
	next.actions = append(next.actions, a.deleteAll(obsolete, "it is not part of "+a.name+" any more", plan.Nothing)...)
	return next
}

// write compares revisions, not fields, so a user's edit lasts until Slipway has another manifest.
func (a addon) write(object *unstructured.Unstructured, live *metav1.PartialObjectMetadata) []plan.Action {
	reason := "it is part of " + a.name
	apply := plan.Apply{Object: object, MayCreate: true, Cluster: a.cluster, Reason: reason}
	current := live != nil && live.Annotations[revisionAnnotation] == object.GetAnnotations()[revisionAnnotation]
	switch shared := addons.Shared(object.GetKind()); {
	case !shared && current:
	case !shared:
		return []plan.Action{apply}
	case live == nil: // unlike an apply, this cannot overwrite an object that the user has just created
		return []plan.Action{plan.Create{Object: object, Cluster: a.cluster, Reason: reason}, a.disown(apply.Target())}
	case !addons.Yields(live.Kind, live):
	case !current:
		object.SetResourceVersion(live.ResourceVersion)
		return []plan.Action{apply, a.disown(apply.Target())}
	case len(addons.ManagersOf(live, "spec")) > 0:
		return []plan.Action{a.disown(apply.Target())}
	}
	return nil
}

// disown keeps only the label. With no entry at all, the server would assign all fields to a manager of its own at the next apply.
func (a addon) disown(ref plan.Ref) plan.Action {
	entry := map[string]any{
		"manager": plan.FieldManager(addons.Installer), "operation": "Update", "apiVersion": ref.GroupVersion().String(), "fieldsType": "FieldsV1",
		"fieldsV1": map[string]any{"f:metadata": map[string]any{"f:labels": map[string]any{"f:" + addons.Label: map[string]any{}}}},
	}
	return plan.Patch{Ref: ref, Reason: "so that the user's own copy can be applied without a conflict", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/labels/" + strings.ReplaceAll(addons.Label, "/", "~1"), Value: a.name},
		{Op: "replace", Path: "/metadata/managedFields", Value: []any{entry}},
	}}
}

// handOver completes the user's installation of metrics-server. Helm 3 adopts an APIService without writing it, and kubectl create skips it.
func (a addon) handOver() plan.Action {
	ref := plan.RefTo(addons.APIServiceKind, &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: addons.MetricsAPI}})
	ref.Cluster = a.cluster
	return plan.Patch{Ref: ref, Reason: "the user has installed another metrics-server", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/spec/service/name", Value: addons.MetricsServer},
		{Op: "replace", Path: "/spec/service/name", Value: addons.UsersMetricsService},
		{Op: "add", Path: "/spec/service/port", Value: a.RivalPort},
	}}
}

func (a addon) remove(reason string, loss plan.Loss) (actions []plan.Action) {
	if a.name != addons.Policies {
		return a.deleteAll(a.Objects, reason, loss)
	}
	// The network stays, and its agent has to delete the rules. These applies also remove the label.
	for _, object := range slices.Backward(a.manifestOf(addons.Network)) {
		for _, live := range a.Objects {
			if live.Kind == object.GetKind() && identity(&live) == identity(object) {
				intent := object.DeepCopy()
				intent.SetUID(live.UID)
				actions = append(actions, plan.Apply{Object: intent, Cluster: a.cluster, Reason: reason})
			}
		}
	}
	return actions
}

// deleteAll spares namespaces and CRDs, which would take users' objects with them.
func (a addon) deleteAll(objects []metav1.PartialObjectMetadata, reason string, loss plan.Loss) (actions []plan.Action) {
	for _, live := range slices.Backward(objects) {
		if live.Kind == "Namespace" || live.Kind == addons.CRDKind.Kind || live.DeletionTimestamp != nil {
			continue
		}
		action := plan.Delete{Ref: plan.RefTo(live.GroupVersionKind(), &live), Takes: loss, Reason: reason, NoEvent: !runsPods(live.Kind)}
		action.Ref.Cluster = a.cluster
		if addons.Shared(live.Kind) {
			action.ResourceVersion = live.ResourceVersion
		}
		actions = append(actions, action)
	}
	return actions
}

// heal starts a Deployment without replicas. It also makes the speakers' key outlive MetalLB's controller: with a new key, a restarted
// speaker would not hear the others, and two would announce each address.
func (a addon) heal() (actions []plan.Action) {
	patch := func(ref plan.Ref, reason string, operations ...plan.PatchOperation) {
		ref.Cluster = a.cluster
		actions = append(actions, plan.Patch{Ref: ref, Reason: reason, Operations: operations})
	}
	for _, ref := range a.Stopped {
		patch(ref, "it has no replicas; slipway addons disable removes "+a.name,
			plan.PatchOperation{Op: "test", Path: "/spec/replicas", Value: 0}, plan.PatchOperation{Op: "replace", Path: "/spec/replicas", Value: 1})
	}
	if key := a.OwnedKey; key != nil {
		patch(*key, "the speakers keep their key if the controller is deleted",
			plan.PatchOperation{Op: "test", Path: "/metadata/uid", Value: string(key.UID)}, plan.PatchOperation{Op: "remove", Path: "/metadata/ownerReferences"})
	}
	return actions
}
