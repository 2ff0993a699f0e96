// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
)

// pausePatience limits the wait for controllers to see a pause. If none run, none can act on a restored object either.
const pausePatience = 10 * time.Second

// try asks the target about each write, so that a refusal comes before the first change.
func (r *Restoration) try(ctx context.Context) error {
	for _, change := range r.Changes {
		err := r.m.findNamespaces(ctx, []*object{change.saved})
		if err == nil && change.Action == Create {
			err = r.m.tryCreate(ctx, change.wanted)
		} else if err == nil && change.Action == Overwrite {
			err = r.overwrite(ctx, change, client.DryRunAll)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Apply pauses the Clusters, and then writes owners before their dependents. A new Cluster is first, so that no class deletes its revision.
func (r *Restoration) Apply(ctx context.Context) error {
	changes, copies := map[*object]Change{}, map[types.UID]*object{}
	var objects []*object
	for _, change := range r.Changes {
		if change.writes() {
			changes[change.saved], objects = change, append(objects, change.saved)
		}
	}
	if err := r.m.createNamespaces(ctx, objects); err != nil {
		return err
	}
	for _, cluster := range r.Paused {
		if err := r.pause(ctx, cluster); err != nil {
			return err
		}
	}
	for _, o := range r.m.target.objects {
		// The garbage collector would delete an object whose owner goes.
		if saved := r.m.source.byKey[keyOf(o)]; o.GetDeletionTimestamp() == nil && saved != nil {
			copies[saved.GetUID()] = o
		}
		if o.GetDeletionTimestamp() == nil {
			copies[o.GetUID()] = o
		}
	}
	for _, o := range r.m.source.objects {
		if r.seen[o] && r.isOwnCopy(o) { // its creation may have been the last write
			if err := r.m.restoreFields(ctx, o, copies[o.GetUID()], managersOfCopy(o, copies), pauseOfShared(o)); err != nil {
				return err
			}
		}
	}
	for _, o := range r.m.source.ownersFirst(objects) {
		if err := r.write(ctx, changes[o], copies); err != nil {
			return err
		}
	}
	for _, cluster := range r.Paused {
		done := mergePatch{"metadata": map[string]any{"annotations": map[string]any{lifecycle.RestoringAnnotation: nil}}}
		if err := r.m.Target.Patch(ctx, named(clusterKind, cluster.Namespace, cluster.Name), done, asMover); err != nil {
			return fmt.Errorf("complete %s: %w", cluster, err)
		}
	}
	return nil
}

func (r *Restoration) pause(ctx context.Context, ref Ref) error {
	cluster := named(clusterKind, ref.Namespace, ref.Name)
	current := r.m.target.byKey[keyOf(cluster)]
	if current == nil || wasPaused(current) {
		return nil
	}
	// Without the annotation, a later restore cannot take this pause for an interrupted restore of all Machines.
	paused := mergePatch{"metadata": map[string]any{"annotations": map[string]any{lifecycle.RestoringAnnotation: nil}}, "spec": map[string]any{"paused": true}}
	err := r.m.Target.Patch(ctx, cluster, paused, operations.FieldOwner)
	for waited := time.Duration(0); err == nil && pausedCondition(cluster) != nil && !reportsPause(cluster) && waited < pausePatience; waited += fenceInterval {
		if err = r.m.Sleep(ctx, fenceInterval); err == nil {
			cluster, err = get(ctx, r.m.Target, cluster)
		}
	}
	if err != nil {
		return fmt.Errorf("pause %s: %w", ref, err)
	}
	return nil
}

func (r *Restoration) write(ctx context.Context, change Change, copies map[types.UID]*object) error {
	switch change.Action {
	case Overwrite:
		return r.overwrite(ctx, change)
	case Recreate:
		return r.recreate(ctx, change, copies)
	}
	err := r.m.create(ctx, change.wanted, copies, mark{}, nil)
	if err != nil && copies[change.saved.GetUID()] == nil && r.m.source.unitOf[change.saved] == nil {
		// The controllers create a built-in class and the default network as soon as they see the Cluster.
		if existing, missing := get(ctx, r.m.Target, change.saved); missing == nil {
			copies[change.saved.GetUID()], err = existing, nil
		}
	}
	return err
}

// overwrite replaces the spec or the data. The metadata stays, because it has the owners and the records of the controllers.
func (r *Restoration) overwrite(ctx context.Context, change Change, options ...client.UpdateOption) error {
	write := func(current *object) error {
		changed := &object{Object: content(change.wanted.DeepCopy())}
		changed.Object["metadata"] = current.DeepCopy().Object["metadata"]
		if is(changed, clusterKind) {
			_ = unstructured.SetNestedField(changed.Object, true, "spec", "paused") // the spec of a Cluster is an object
		}
		return r.m.Target.Update(ctx, changed, append(options, operations.FieldOwner, strict)...)
	}
	if isData(change.saved) { // a rotation may have written it since the plan
		return refusedBy(write(change.current), change.saved)
	}
	return refusedBy(retryConflicts(ctx, r.m.Target, change.current, write), change.saved)
}

// recreate frees the dependents first, so that the garbage collector leaves them. After an interruption, the controllers adopt them.
func (r *Restoration) recreate(ctx context.Context, change Change, copies map[types.UID]*object) error {
	old := change.current.GetUID()
	isOld := func(owner metav1.OwnerReference) bool { return owner.UID == old }
	setOwners := func(owners func(original, current *object) []metav1.OwnerReference) error {
		for _, original := range r.m.target.dependents[change.current] {
			err := retryConflicts(ctx, r.m.Target, original, func(current *object) error {
				_, err := patchUnchanged(ctx, r.m.Target, current, map[string]any{"metadata": map[string]any{"ownerReferences": owners(original, current)}})
				return err
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	err := setOwners(func(_, current *object) []metav1.OwnerReference {
		return slices.DeleteFunc(current.GetOwnerReferences(), isOld)
	})
	if err == nil {
		err = remove(ctx, r.m.Target, change.current)
	}
	if err == nil {
		err = r.m.create(ctx, change.wanted, copies, mark{}, nil)
	}
	if err != nil {
		return err
	}
	copies[change.saved.GetUID()] = copies[old]
	return setOwners(func(original, current *object) []metav1.OwnerReference {
		owner := original.GetOwnerReferences()[slices.IndexFunc(original.GetOwnerReferences(), isOld)]
		owner.UID = copies[old].GetUID()
		isReplaced := func(other metav1.OwnerReference) bool { return isOld(other) || other.UID == owner.UID }
		return append(slices.DeleteFunc(current.GetOwnerReferences(), isReplaced), owner)
	})
}
