// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"context"
	"maps"
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
)

// finisher makes the writes that leave no mark.
const finisher = operations.FieldOwner

// finish gives the objects their owners and then their field managers, without which the next server-side apply of Helm or Flux would conflict.
// That removes the marks of unfinished work, so the namespaces come last.
func (r *run) finish(ctx context.Context) error {
	ours := map[string]bool{}
	for _, o := range r.objects {
		ours[path.Join(o.Namespace, o.kind.Kind, o.Name)] = o.ours
	}
	owned := r.where(func(o *object) bool {
		return o.state != unserved && slices.ContainsFunc(o.owners, func(owner metav1.OwnerReference) bool {
			return o.ours || ours[path.Join(o.Namespace, owner.Kind, owner.Name)]
		})
	})
	err := r.each(ctx, owned, r.patching(r.addOwners))
	for _, last := range []bool{false, true} {
		if err == nil {
			err = r.each(ctx, r.where(func(o *object) bool { return o.ours && (o.stage == containers) == last }), r.patching(r.returnFields))
		}
	}
	return err
}

// patching skips an object that does not exist, because its failure has been reported.
func (r *run) patching(change func(context.Context, *object, *unstructured.Unstructured) error) func(context.Context, *object) error {
	return func(ctx context.Context, o *object) error {
		return retry.RetryOnConflict(retry.DefaultRetry, func() error {
			live, err := getLive(ctx, r.Workload, o.kind, o.Namespace, o.Name)
			if live == nil {
				return err
			}
			before := live.DeepCopy()
			if err := change(ctx, o, live); err != nil {
				return err
			}
			return r.Workload.Patch(ctx, live, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), finisher)
		})
	}
}

// addOwners finds each owner by its name. An object whose owner is gone stays without it.
func (r *run) addOwners(ctx context.Context, o *object, live *unstructured.Unstructured) error {
	for _, reference := range o.owners {
		owner, err := getLive(ctx, r.Workload, schema.FromAPIVersionAndKind(reference.APIVersion, reference.Kind), o.Namespace, reference.Name)
		if err != nil && !meta.IsNoMatchError(err) {
			return err
		}
		if owner == nil || owner.GetDeletionTimestamp() != nil {
			continue
		}
		reference.UID = owner.GetUID()
		present := live.GetOwnerReferences()
		if !slices.ContainsFunc(present, func(other metav1.OwnerReference) bool {
			return other.UID == reference.UID || ptr.Deref(other.Controller, false) && ptr.Deref(reference.Controller, false)
		}) {
			live.SetOwnerReferences(append(present, reference))
		}
	}
	return nil
}

func (r *run) returnFields(ctx context.Context, o *object, live *unstructured.Unstructured) error {
	saved, err := r.Object(ctx, o.Entry)
	if err != nil {
		return err
	}
	if o.claim != nil { // a task takes these from the backup, which may be older
		manifest := manifestOf(saved)
		live.SetLabels(union(live.GetLabels(), manifest.GetLabels()))
		live.SetAnnotations(union(live.GetAnnotations(), manifest.GetAnnotations()))
	}
	isStatus := func(entry metav1.ManagedFieldsEntry) bool { return entry.Subresource == "status" }
	earlier := slices.DeleteFunc(saved.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return isStatus(entry) || entry.Manager == string(fieldManager)
	})
	present := slices.DeleteFunc(live.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return !isStatus(entry) })
	if len(earlier)+len(present) == 0 {
		// An empty list would change nothing.
		return unstructured.SetNestedSlice(live.Object, []any{map[string]any{}}, "metadata", "managedFields")
	}
	live.SetManagedFields(append(earlier, present...))
	return nil
}

func union(first, second map[string]string) map[string]string {
	if first == nil {
		return second
	}
	maps.Copy(first, second)
	return first
}
