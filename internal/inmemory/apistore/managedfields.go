// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	mergeschema "sigs.k8s.io/structured-merge-diff/v6/schema"
	"sigs.k8s.io/structured-merge-diff/v6/typed"
)

// managedFields and setManagedFields avoid the Go type, whose conversion is expensive.
func managedFields(object *unstructured.Unstructured) []any {
	metadata, _ := object.Object["metadata"].(map[string]any)
	entries, _ := metadata["managedFields"].([]any)
	return entries
}

func setManagedFields(object *unstructured.Unstructured, entries []any) {
	if metadata, ok := object.Object["metadata"].(map[string]any); ok {
		delete(metadata, "managedFields")
		if len(entries) > 0 {
			metadata["managedFields"] = entries
		}
	}
}

// setManagedFieldTimes sets the time of the changed entries.
func (s *Store) setManagedFieldTimes(before, after *unstructured.Unstructured) {
	now, earlier := s.Now().UTC().Format(time.RFC3339), managedFields(before)
	var entries []any
	for _, one := range managedFields(after) {
		entry, _ := one.(map[string]any)
		if entry["time"] == nil && before.GetResourceVersion() != "" {
			entries = append(entries, entry)
			continue // a manager that took over fields without changing them has no time
		}
		entry = maps.Clone(entry)
		entry["time"] = now
		for _, one := range earlier {
			if old, _ := one.(map[string]any); old["time"] != nil && compareManagers(old, entry) == 0 && EqualJSON(old["fieldsV1"], entry["fieldsV1"]) {
				entry["time"] = old["time"]
			}
		}
		entries = append(entries, entry)
	}
	// The order has no meaning, but must not depend on the time.
	slices.SortFunc(entries, func(a, b any) int {
		left, _ := a.(map[string]any)
		right, _ := b.(map[string]any)
		return compareManagers(left, right)
	})
	setManagedFields(after, entries)
}

// compareManagers orders the entries of managed fields by their identity.
func compareManagers(a, b map[string]any) int {
	for _, field := range []string{"operation", "manager", "subresource", "apiVersion"} {
		left, _ := a[field].(string)
		right, _ := b[field].(string)
		if order := strings.Compare(left, right); order != 0 {
			return order
		}
	}
	return 0
}

func toUnstructured(object runtime.Object) (*unstructured.Unstructured, error) {
	if object, ok := object.(*unstructured.Unstructured); ok {
		return object, nil
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		return nil, fmt.Errorf("convert %T: %w", object, err)
	}
	return &unstructured.Unstructured{Object: content}, nil
}

// managedObject carries its managed fields in their Go type through a FieldManager, which would
// otherwise convert them at each access.
type managedObject struct {
	*unstructured.Unstructured
	entries []metav1.ManagedFieldsEntry
}

func (c *managedObject) GetManagedFields() []metav1.ManagedFieldsEntry { return c.entries }

func (c *managedObject) SetManagedFields(entries []metav1.ManagedFieldsEntry) { c.entries = entries }

func (c *managedObject) DeepCopyObject() runtime.Object {
	return &managedObject{c.DeepCopy(), slices.Clone(c.entries)}
}

// maxFieldSets limits the size of the cache.
const maxFieldSets = 10_000

// fieldSetCache converts sets of owned fields between text and JSON values. Most objects of a kind have
// the same sets. Values and texts are shared and never changed.
type fieldSetCache struct {
	mu     sync.Mutex
	values map[string]map[string]any
	// texts are by the address of a value. values keeps the value alive, so the address stays unique.
	texts  map[uintptr]*metav1.FieldsV1
	parsed map[string]*fieldpath.Set
	// fitting holds the results of fitsSchema.
	fitting map[setInSchema]bool
}

type setInSchema struct {
	set    *fieldpath.Set
	schema *mergeschema.Schema
}

func newFieldSetCache() *fieldSetCache {
	return &fieldSetCache{
		values: map[string]map[string]any{}, texts: map[uintptr]*metav1.FieldsV1{}, parsed: map[string]*fieldpath.Set{}, fitting: map[setInSchema]bool{},
	}
}

// parse returns a shared set, which must not be changed.
func (f *fieldSetCache) parse(text []byte) (*fieldpath.Set, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if known, ok := f.parsed[string(text)]; ok {
		return known, nil
	}
	set := &fieldpath.Set{}
	if err := set.FromJSON(bytes.NewReader(text)); err != nil {
		return nil, err
	}
	if len(f.parsed) >= maxFieldSets {
		clear(f.parsed)
		clear(f.fitting)
	}
	f.parsed[string(text)] = set
	return set, nil
}

// fitsSchema reports whether a shared set agrees with the schema of a custom object on which lists and maps are atomic.
func (f *fieldSetCache) fitsSchema(set *fieldpath.Set, object *typed.TypedValue) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := setInSchema{set, object.Schema()}
	fits, known := f.fitting[key]
	if !known {
		reconciled, err := typed.ReconcileFieldSetWithSchema(set, object)
		fits = err == nil && reconciled == nil
		f.fitting[key] = fits
	}
	return fits
}

// setOf returns the shared set of a JSON value.
func (f *fieldSetCache) setOf(value map[string]any) (*fieldpath.Set, error) {
	text, err := f.encode(value)
	if err != nil {
		return nil, err
	}
	return f.parse(text.GetRawBytes())
}

func (f *fieldSetCache) encode(value map[string]any) (*metav1.FieldsV1, error) {
	f.mu.Lock()
	text, known := f.texts[reflect.ValueOf(value).Pointer()]
	f.mu.Unlock()
	if known {
		return text, nil
	}
	raw, err := json.Marshal(value)
	return metav1.NewFieldsV1(string(raw)), err
}

func (f *fieldSetCache) decode(text []byte) (map[string]any, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if value, ok := f.values[string(text)]; ok {
		return value, nil
	}
	value := map[string]any{}
	if err := utiljson.Unmarshal(text, &value); err != nil {
		return nil, err
	}
	if len(f.values) >= maxFieldSets {
		clear(f.values)
		clear(f.texts)
	}
	f.values[string(text)], f.texts[reflect.ValueOf(value).Pointer()] = value, metav1.NewFieldsV1(string(text))
	return value, nil
}

// split moves the managed fields out of an object. The caller must own the object's metadata.
func (f *fieldSetCache) split(object *unstructured.Unstructured, held []any) (*managedObject, error) {
	entries, err := f.decodeEntries(held)
	if err != nil {
		return nil, fmt.Errorf("read the managed fields of %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	setManagedFields(object, nil)
	return &managedObject{object, entries}, nil
}

// decodeEntries converts managed fields into their Go type.
func (f *fieldSetCache) decodeEntries(held []any) ([]metav1.ManagedFieldsEntry, error) {
	entries := slices.Grow([]metav1.ManagedFieldsEntry(nil), len(held))
	for _, one := range held {
		existing, _ := one.(map[string]any)
		said := func(field string) string { text, _ := existing[field].(string); return text }
		entry := metav1.ManagedFieldsEntry{
			Manager: said("manager"), Operation: metav1.ManagedFieldsOperationType(said("operation")), APIVersion: said("apiVersion"),
			FieldsType: said("fieldsType"), Subresource: said("subresource"),
		}
		if at := said("time"); at != "" {
			parsed, err := time.Parse(time.RFC3339, at)
			if err != nil {
				return nil, err
			}
			entry.Time = &metav1.Time{Time: parsed.Local()}
		}
		if fields, ok := existing["fieldsV1"].(map[string]any); ok {
			text, err := f.encode(fields)
			if err != nil {
				return nil, err
			}
			entry.FieldsV1 = text
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

// join converts the result of a FieldManager, with its managed fields, back into an unstructured
// object.
func (f *fieldSetCache) join(result runtime.Object) (*unstructured.Unstructured, error) {
	object, ok := result.(*managedObject)
	if !ok {
		return toUnstructured(result)
	}
	var held []any
	for _, entry := range object.entries {
		existing := map[string]any{}
		for name, text := range map[string]string{
			"manager": entry.Manager, "operation": string(entry.Operation), "apiVersion": entry.APIVersion,
			"fieldsType": entry.FieldsType, "subresource": entry.Subresource,
		} {
			if text != "" {
				existing[name] = text
			}
		}
		if entry.Time != nil {
			existing["time"] = entry.Time.UTC().Format(time.RFC3339)
		}
		if entry.FieldsV1 != nil {
			fields, err := f.decode(entry.FieldsV1.GetRawBytes())
			if err != nil {
				return nil, fmt.Errorf("write the managed fields of %s %s: %w", object.GetKind(), object.GetName(), err)
			}
			existing["fieldsV1"] = fields
		}
		held = append(held, existing)
	}
	setManagedFields(object.Unstructured, held)
	return object.Unstructured, nil
}

// takeUnchangedEntry removes and returns the manager's own entry if the manager applies all of its
// fields again; otherwise it returns nil. The merge then skips the search for removed fields, which is
// half of its work. The result is the same except for the time of an unchanged entry.
func (s *schemas) takeUnchangedEntry(existing *managedObject, stated *unstructured.Unstructured, manager, subresource string) *metav1.ManagedFieldsEntry {
	if len(existing.entries) < 2 {
		return nil // without any entry, the merge would treat the apply as the first one
	}
	at := slices.IndexFunc(existing.entries, func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == manager && e.Operation == metav1.ManagedFieldsOperationApply && e.Subresource == subresource && e.APIVersion == stated.GetAPIVersion()
	})
	if at < 0 || existing.entries[at].FieldsV1 == nil {
		return nil
	}
	typed, err := s.converter.ObjectToTyped(stated)
	if err != nil {
		return nil // the merge returns the same error
	}
	now, err := typed.ToFieldSet()
	if err != nil {
		return nil
	}
	before, err := s.fieldSets.parse(existing.entries[at].FieldsV1.GetRawBytes())
	if err != nil || !before.Difference(now).Empty() {
		return nil
	}
	own := existing.entries[at]
	existing.entries = slices.Delete(existing.entries, at, at+1)
	return &own
}

// restoreEntryTime sets the time of an unchanged entry back to the earlier one.
func restoreEntryTime(result runtime.Object, before *metav1.ManagedFieldsEntry) {
	object, ok := result.(*managedObject)
	if !ok || before == nil {
		return
	}
	for i, e := range object.entries {
		sameEntry := e.Manager == before.Manager && e.Operation == before.Operation && e.Subresource == before.Subresource && e.APIVersion == before.APIVersion
		if e.Time == nil && sameEntry {
			object.entries[i].Time = before.Time
		}
	}
}
