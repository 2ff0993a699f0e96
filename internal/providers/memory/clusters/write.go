// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// request is a write request for one object.
type request struct {
	kind        *kind
	key         types.NamespacedName
	subresource string
	manager     string
	// force takes over fields of other managers.
	dryRun, force bool
	now           time.Time
}

// storePool contains empty stores. Their schemas are expensive to create, and support one write at a
// time.
var storePool sync.Pool

// write runs a function on a temporary apistore.Store with the object of the request and the additional
// ones, and saves the resulting object; nil if it was deleted. So only package apistore implements the
// semantics of writes, such as managed fields, preconditions, finalizers and generations.
func (o *objectStore) write(r request, do func(*apistore.Store, *unstructured.Unstructured) error, beside ...*objectState) (*objectState, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	empty, ok := storePool.Get().(*apistore.Store)
	if !ok {
		var err error
		if empty, err = apistore.New("", scheme.Scheme, time.Now, nil); err != nil {
			return nil, fmt.Errorf("create a store: %w", err)
		}
	}
	defer storePool.Put(empty)
	bench := empty.Fork(func() time.Time { return r.now })
	before := o.states[r.kind.GroupKind()][r.key]
	var existing *unstructured.Unstructured
	for _, one := range append(beside, before) {
		if one == nil {
			continue
		}
		object, err := decoded(one.raw)
		if err != nil {
			return nil, err
		}
		bench.Load(object)
		if one == before {
			existing = object
		}
	}
	if err := do(bench, existing); err != nil {
		return nil, err
	}
	for _, after := range bench.All(r.kind.GroupKind()) {
		if after.GetName() != r.key.Name || after.GetNamespace() != r.key.Namespace {
			continue
		}
		if existing != nil && after.GetResourceVersion() == existing.GetResourceVersion() {
			return before, nil
		}
		if existing == nil {
			after.SetUID("") // the store derives UIDs from names
			setInitialMetadata(after, r.now)
		}
		if r.dryRun {
			raw, err := json.Marshal(after.Object)
			return &objectState{raw: raw}, err
		}
		applyAdmission(r.kind, after, r.now)
		return o.put(r.kind, after)
	}
	if before != nil && !r.dryRun {
		o.remove(r.kind, r.key)
		o.collectGarbage(existing)
	}
	return nil, nil
}

func notFound(r request) error {
	return apierrors.NewNotFound(r.kind.groupResource(), r.key.Name)
}

// create refuses objects in a missing namespace, as a real server does.
func (o *objectStore) create(r request, object *unstructured.Unstructured) (*objectState, error) {
	if r.kind.namespaced && o.get(namespaces, types.NamespacedName{Name: r.key.Namespace}) == nil {
		return nil, apierrors.NewNotFound(namespaces.groupResource(), r.key.Namespace)
	}
	created, err := o.write(r, func(s *apistore.Store, existing *unstructured.Unstructured) error {
		if existing != nil {
			return apierrors.NewAlreadyExists(r.kind.groupResource(), r.key.Name)
		}
		return s.Create(context.Background(), object, client.FieldOwner(r.manager))
	})
	return created, err
}

// update replaces an object.
func (o *objectStore) update(r request, object *unstructured.Unstructured) (*objectState, error) {
	return o.write(r, func(s *apistore.Store, existing *unstructured.Unstructured) error {
		if existing == nil {
			return notFound(r)
		}
		if uid := object.GetUID(); uid != "" && uid != existing.GetUID() {
			return apierrors.NewConflict(r.kind.groupResource(), r.key.Name, fmt.Errorf("the UID is %s and not %s", existing.GetUID(), uid))
		}
		return replaceObject(s, r, existing, object.Object)
	})
}

// replaceObject replaces an object through a JSON patch, since Store.Update needs a resource version.
func replaceObject(s *apistore.Store, r request, existing *unstructured.Unstructured, content map[string]any) error {
	raw, err := json.Marshal([]map[string]any{{"op": "replace", "path": "", "value": content}})
	if err != nil {
		return fmt.Errorf("encode %s: %w", r.kind.Kind, err)
	}
	return patchObject(s, r, existing, client.RawPatch(types.JSONPatchType, raw))
}

func patchObject(s *apistore.Store, r request, existing *unstructured.Unstructured, patch client.Patch) error {
	on := existing.DeepCopy()
	if r.subresource != "" {
		return s.SubResource(r.subresource).Patch(context.Background(), on, patch, client.FieldOwner(r.manager))
	}
	return s.Patch(context.Background(), on, patch, client.FieldOwner(r.manager))
}

// patch supports all patch types of Kubernetes.
func (o *objectStore) patch(r request, patchType types.PatchType, raw []byte) (*objectState, error) {
	if patchType == types.ApplyYAMLPatchType {
		return o.apply(r, raw)
	}
	return o.write(r, func(s *apistore.Store, existing *unstructured.Unstructured) error {
		if existing == nil {
			return notFound(r)
		}
		if patchType != types.StrategicMergePatchType {
			return patchObject(s, r, existing, client.RawPatch(patchType, raw))
		}
		change := map[string]any{}
		if err := json.Unmarshal(raw, &change); err != nil {
			return apierrors.NewBadRequest("the patch is not valid JSON: " + err.Error())
		}
		typed, err := scheme.Scheme.New(r.kind.GroupVersionKind)
		if err != nil {
			return &apierrors.StatusError{ErrStatus: failureStatus(415, "UnsupportedMediaType", "strategic merge patches support built-in kinds only; use a merge patch")}
		}
		merged, err := strategicpatch.StrategicMergeMapPatch(existing.DeepCopy().Object, change, typed)
		if err != nil {
			return apierrors.NewBadRequest(err.Error())
		}
		return replaceObject(s, r, existing, merged)
	})
}

// apply does a server-side apply.
func (o *objectStore) apply(r request, raw []byte) (*objectState, error) {
	object, err := fromYAML(raw)
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	object.SetName(r.key.Name)
	object.SetNamespace(r.key.Namespace)
	if r.manager == "" {
		return nil, apierrors.NewBadRequest("PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: Required value: is required for apply patch")
	}
	if r.kind.namespaced && o.get(namespaces, types.NamespacedName{Name: r.key.Namespace}) == nil {
		return nil, apierrors.NewNotFound(namespaces.groupResource(), r.key.Namespace)
	}
	return o.write(r, func(s *apistore.Store, _ *unstructured.Unstructured) error {
		_, err := s.ApplyObject(object, r.manager, r.force, r.subresource)
		return err
	})
}

// delete deletes an object, or sets its deletion timestamp if it has finalizers.
func (o *objectStore) delete(r request, options ...client.DeleteOption) (*objectState, error) {
	return o.write(r, func(s *apistore.Store, existing *unstructured.Unstructured) error {
		if existing == nil {
			return notFound(r)
		}
		opts := (&client.DeleteOptions{}).ApplyOptions(options)
		policy := opts.PropagationPolicy
		// The store would set finalizers for a garbage collector. Here, garbage collection happens at
		// once.
		opts.PropagationPolicy = nil
		if err := s.Delete(context.Background(), existing.DeepCopy(), opts); err != nil {
			return err
		}
		if r.dryRun || policy == nil || *policy != metav1.DeletePropagationOrphan {
			return nil
		}
		return o.orphanDependents(existing.GetUID())
	})
}

// orphanDependents removes the owner references to an object. The caller holds the lock.
func (o *objectStore) orphanDependents(owner types.UID) error {
	for group, all := range o.states {
		for _, state := range all {
			if !bytes.Contains(state.raw, []byte(owner)) {
				continue
			}
			object, err := decoded(state.raw)
			if err != nil {
				return err
			}
			before := object.GetOwnerReferences()
			after := slices.DeleteFunc(slices.Clone(before), func(reference metav1.OwnerReference) bool { return reference.UID == owner })
			if len(after) == len(before) {
				continue
			}
			object.SetOwnerReferences(after)
			if _, err := o.put(&kind{GroupVersionKind: group.WithVersion(object.GroupVersionKind().Version)}, object); err != nil {
				return err
			}
		}
	}
	return nil
}

// evict deletes a Pod if the disruption budgets allow it, and saves their new status.
func (o *objectStore) evict(r request, eviction client.Object) error {
	covering, _ := o.list(budgets, r.key.Namespace)
	var spent []*unstructured.Unstructured
	_, err := o.write(r, func(s *apistore.Store, existing *unstructured.Unstructured) error {
		if existing == nil {
			return notFound(r)
		}
		if err := s.SubResource("eviction").Create(context.Background(), existing.DeepCopy(), eviction); err != nil {
			return err
		}
		spent = s.All(budgets.GroupKind())
		return nil
	}, covering...)
	if err != nil || r.dryRun {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, budget := range spent {
		key := client.ObjectKeyFromObject(budget)
		if before := o.states[budgets.GroupKind()][key]; before == nil || fmt.Sprint(before.version) == budget.GetResourceVersion() {
			continue
		}
		if _, err := o.put(budgets, budget); err != nil {
			return err
		}
	}
	return nil
}

// applyAdmission does those steps of Kubernetes' strategies for built-in kinds that clients depend on.
func applyAdmission(k *kind, object *unstructured.Unstructured, now time.Time) {
	switch k {
	case secrets:
		texts, _, _ := unstructured.NestedStringMap(object.Object, "stringData")
		for name, text := range texts {
			_ = unstructured.SetNestedField(object.Object, base64Text(text), "data", name)
		}
		delete(object.Object, "stringData")
	case namespaces:
		_ = unstructured.SetNestedField(object.Object, "Active", "status", "phase")
	case customResourceDefinitions:
		names, _, _ := unstructured.NestedMap(object.Object, "spec", "names")
		_ = unstructured.SetNestedMap(object.Object, names, "status", "acceptedNames")
		var conditions []any
		for _, name := range []string{"NamesAccepted", "Established"} {
			conditions = append(conditions, map[string]any{
				"type": name, "status": "True", "reason": "Served", "message": "", "lastTransitionTime": now.UTC().Format(time.RFC3339),
			})
		}
		_ = unstructured.SetNestedSlice(object.Object, conditions, "status", "conditions")
	}
}

// collectGarbage deletes the dependents of a deleted object, the pods of a Node, and the objects in a
// namespace. The caller holds the lock.
func (o *objectStore) collectGarbage(owner *unstructured.Unstructured) {
	uid, name := []byte(owner.GetUID()), owner.GetName()
	isNode, isNamespace := owner.GroupVersionKind() == nodes.GroupVersionKind, owner.GroupVersionKind() == namespaces.GroupVersionKind
	type found struct {
		group schema.GroupKind
		key   types.NamespacedName
		state *objectState
	}
	var going []found
	for group, all := range o.states {
		for key, state := range all {
			named := bytes.Contains(state.raw, uid) || (isNode && group == pods.GroupKind() && bytes.Contains(state.raw, []byte(name)))
			if named || (isNamespace && key.Namespace == name) {
				going = append(going, found{group, key, state})
			}
		}
	}
	for _, one := range going {
		object, err := decoded(one.state.raw)
		if err != nil {
			continue
		}
		node, _, _ := unstructured.NestedString(object.Object, "spec", "nodeName")
		owned := false
		for _, reference := range object.GetOwnerReferences() {
			owned = owned || reference.UID == owner.GetUID()
		}
		inDeletedNamespace := isNamespace && one.key.Namespace == name
		onDeletedNode := isNode && one.group == pods.GroupKind() && node == name
		if owned || inDeletedNamespace || onDeletedNode {
			o.remove(&kind{GroupVersionKind: object.GroupVersionKind()}, one.key)
			o.collectGarbage(object)
		}
	}
}

var errEmptyBody = errors.New("the body contains no object")
