// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Apply does a server-side apply.
func (s *Store) Apply(_ context.Context, configuration runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	opts := client.ApplyOptions{}
	opts.ApplyOptions(options)
	return s.apply(configuration, managerOrDefault(opts.FieldManager), opts.Force != nil && *opts.Force, "")
}

func (s *Store) apply(configuration runtime.ApplyConfiguration, manager string, force bool, subresource string) error {
	if plain, ok := configuration.(runtime.Unstructured); ok {
		// The engine applies unstructured objects, which need no conversion.
		result, err := s.ApplyObject(&unstructured.Unstructured{Object: plain.UnstructuredContent()}, manager, force, subresource)
		if err == nil {
			plain.SetUnstructuredContent(result.Object)
		}
		return err
	}
	raw, err := json.Marshal(configuration)
	if err != nil {
		return fmt.Errorf("encode apply configuration: %w", err)
	}
	object := &unstructured.Unstructured{Object: map[string]any{}}
	if err := utiljson.Unmarshal(raw, &object.Object); err != nil {
		return fmt.Errorf("decode apply configuration: %w", err)
	}
	result, err := s.ApplyObject(object, manager, force, subresource)
	if err != nil {
		return err
	}
	if raw, err = json.Marshal(result); err != nil {
		return fmt.Errorf("encode applied object: %w", err)
	}
	return json.Unmarshal(raw, configuration)
}

// ApplyObject does a server-side apply of an unstructured object and returns the result. Without force,
// fields of other managers cause a conflict.
func (s *Store) ApplyObject(object *unstructured.Unstructured, manager string, force bool, subresource string) (*unstructured.Unstructured, error) {
	object, kind, err := s.toStored(object)
	if err != nil {
		return nil, err
	}
	existing := s.Find(kind.GroupKind(), client.ObjectKeyFromObject(object))
	if existing == nil && subresource != "" {
		return nil, apierrors.NewNotFound(groupResource(kind), object.GetName())
	}
	live := existing
	if live == nil {
		live = s.emptyObject(kind, object)
	}
	merged, err := s.schemas.apply(s.writablePart(subresource, live), object, manager, force, subresource)
	if err != nil {
		return nil, err
	}
	if err := s.normalize(merged); err != nil {
		return nil, err
	}
	if existing == nil {
		if object.GetUID() != "" {
			return nil, apierrors.NewConflict(groupResource(kind), object.GetName(), fmt.Errorf("the object does not exist, so it cannot have UID %s", object.GetUID()))
		}
		if s.schemas.hasStatusSubresource(kind.GroupKind()) && kind != nodeKind {
			delete(merged.Object, "status")
		}
		if err := s.validate(nil, merged, ""); err != nil {
			return nil, err
		}
		return s.copyForCaller(s.insert(merged)), nil
	}
	if err := s.checkPreconditions(existing, object, subresource); err != nil {
		return nil, err
	}
	stored, err := s.replace(existing, merged, subresource)
	if err != nil {
		return nil, err
	}
	return s.copyForCaller(stored), nil
}

// writablePart returns the metadata and the fields that a write to the subresource can change. Merging
// the other fields as well would take most of the time.
func (s *Store) writablePart(subresource string, object *unstructured.Unstructured) *unstructured.Unstructured {
	part := shallowCopy(object)
	switch {
	case !s.schemas.hasStatusSubresource(object.GroupVersionKind().GroupKind()):
	case subresource != statusSubresource:
		delete(part.Object, "status")
	default:
		maps.DeleteFunc(part.Object, func(field string, _ any) bool {
			return !slices.Contains([]string{"apiVersion", "kind", "metadata", "status"}, field)
		})
	}
	return part
}

// shallowCopy copies an object with its metadata, and shares everything below. Stored objects are never
// changed in place.
func shallowCopy(object *unstructured.Unstructured) *unstructured.Unstructured {
	content := maps.Clone(object.Object)
	if metadata, ok := content["metadata"].(map[string]any); ok {
		content["metadata"] = maps.Clone(metadata)
	}
	return &unstructured.Unstructured{Object: content}
}

// Patch applies a JSON patch or a merge patch.
func (s *Store) Patch(_ context.Context, obj client.Object, patch client.Patch, options ...client.PatchOption) error {
	opts := client.PatchOptions{}
	opts.ApplyOptions(options)
	return s.patch(obj, patch, managerOrDefault(opts.FieldManager), "")
}

func (s *Store) patch(obj client.Object, patch client.Patch, manager, subresource string) error {
	kind, err := s.GroupVersionKindFor(obj)
	if err != nil {
		return err
	}
	existing := s.Find(kind.GroupKind(), client.ObjectKeyFromObject(obj))
	if existing == nil {
		return apierrors.NewNotFound(groupResource(kind), obj.GetName())
	}
	raw, err := patch.Data(obj)
	if err != nil {
		return fmt.Errorf("encode patch: %w", err)
	}
	document := existing
	if patch.Type() == types.JSONPatchType && ignoresManagedFields(raw) {
		document = withoutManagedFields(existing) // an update without them keeps them
	}
	before, err := json.Marshal(document.Object)
	if err != nil {
		return fmt.Errorf("encode %s: %w", kind.Kind, err)
	}
	after, err := applyPatch(before, raw, patch.Type())
	if errors.Is(err, errNotSupported) || errors.As(err, new(apierrors.APIStatus)) {
		return err
	}
	if err != nil {
		// The server returns the same error for a failed test operation, without a field.
		return apierrors.NewInvalid(kind.GroupKind(), obj.GetName(), nil)
	}
	changed := &unstructured.Unstructured{Object: map[string]any{}}
	if err := utiljson.Unmarshal(after, &changed.Object); err != nil {
		return fmt.Errorf("decode patched %s: %w", kind.Kind, err)
	}
	stored, err := s.updateObject(existing, changed, manager, subresource)
	if err != nil {
		return err
	}
	return s.respond(stored, kind, obj)
}

// ignoresManagedFields reports whether a JSON patch neither reads nor changes the managed fields, which are half of most objects.
func ignoresManagedFields(patch []byte) bool {
	type operation struct {
		Path string  `json:"path"`
		From *string `json:"from"`
	}
	var operations []operation
	return utiljson.Unmarshal(patch, &operations) == nil && !slices.ContainsFunc(operations, func(o operation) bool {
		const path = "/metadata/managedFields"
		return o.From != nil || strings.HasPrefix(o.Path, path) || strings.HasPrefix(path, o.Path)
	})
}

func applyPatch(document, patch []byte, patchType types.PatchType) ([]byte, error) {
	switch patchType {
	case types.JSONPatchType:
		decoded, err := jsonpatch.DecodePatch(patch)
		if err != nil {
			return nil, apierrors.NewBadRequest(err.Error())
		}
		return decoded.Apply(document)
	case types.MergePatchType:
		return jsonpatch.MergePatch(document, patch)
	default:
		return nil, fmt.Errorf("%w: a patch of type %s", errNotSupported, patchType)
	}
}
