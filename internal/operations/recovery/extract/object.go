// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/data/etcd/contents"
)

// fieldManager marks an object as unfinished, until it gets the field managers from the snapshot. An annotation would spread: a
// Deployment copies its own to its ReplicaSets.
const fieldManager = client.FieldOwner("slipway-extract")

func isUnfinished(o metav1.Object) bool {
	return slices.ContainsFunc(o.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == string(fieldManager) })
}

// object has the facts about an object in the snapshot. Its content is read again for each use, so that a large namespace needs little memory.
type object struct {
	contents.Entry
	kind   schema.GroupVersionKind
	owners []metav1.OwnerReference
	stage  stage
	// leftOut continues the words "Left out".
	leftOut string
	// problem is why it cannot be read.
	problem error
	// named is true if a selector has its exact name, and implied for the namespace of single objects.
	named, implied bool
	// unfinished and deleting are its states in the snapshot.
	unfinished, deleting bool
	health               health

	// The plan sets the other fields.
	state state
	// otherSecret is true for a Secret with other data. A new password does not fit the earlier rows.
	otherSecret bool
	// ours is true once a run of the command has written it, until one has finished it.
	ours  bool
	claim *claim
}

func readObject(ctx context.Context, from *contents.Snapshot, entry contents.Entry) *object {
	o := &object{Entry: entry}
	saved, err := from.Object(ctx, entry)
	if err != nil {
		o.problem = err
		return o
	}
	o.kind, o.owners, o.health = saved.GroupVersionKind(), saved.GetOwnerReferences(), healthOf(saved)
	o.unfinished, o.deleting = isUnfinished(saved), saved.GetDeletionTimestamp() != nil
	o.stage, o.leftOut = stageOf(saved), whyLeftOut(saved)
	if saved.GetName() != entry.Name { // such as the ranges of addresses that the API server has given out
		o.leftOut = regenerated
	}
	return o
}

// String returns the argument that selects the object.
func (o *object) String() string {
	kind := cmp.Or(strings.ToLower(o.kind.Kind), o.Resource)
	if o.problem == nil && !contents.IsBuiltIn(o.kind.Group) {
		kind += "." + o.kind.Group
	}
	return path.Join(o.Namespace, kind, o.Name)
}

func compareObjects(a, b *object) int {
	return cmp.Or(cmp.Compare(a.stage, b.stage), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.kind.Kind, b.kind.Kind), cmp.Compare(a.Name, b.Name))
}

// getLive returns nil for an object that does not exist.
func getLive(ctx context.Context, c client.Reader, kind schema.GroupVersionKind, namespace, name string) (*unstructured.Unstructured, error) {
	live := &unstructured.Unstructured{}
	live.SetGroupVersionKind(kind)
	if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, live); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return live, nil
}

func (o *object) groupResource() schema.GroupResource { return schema.ParseGroupResource(o.Resource) }
