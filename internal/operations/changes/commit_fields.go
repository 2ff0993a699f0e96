// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"encoding/base64"
	"maps"
	"reflect"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/slipway-project/slipway/internal/model/objects/appliers"
	"github.com/slipway-project/slipway/internal/model/objects/conversion"
	"github.com/slipway-project/slipway/internal/operations/inspection/listing"
)

// removeBaseFields corrects the result of a dry run, which keeps the fields that only the base has unless the same field manager has applied
// them. If there are any, the write becomes a patch. The apply may be invalid without their removal.
func (p Planner) removeBaseFields(ctx context.Context, w *Write, after *unstructured.Unstructured, failure error) (*unstructured.Unstructured, error) {
	if failure != nil && !apierrors.IsInvalid(failure) {
		return after, failure
	}
	old, known := w.base, owners{all: map[string]any{}, others: map[string]any{}}
	if version := w.Object.GroupVersionKind().Version; old.GroupVersionKind().Version != version {
		converter, err := conversion.BuiltIn()
		if err == nil {
			old, err = converter.Convert(old, version, nil)
		}
		w.baseUnread = err != nil
		if w.baseUnread {
			return after, failure
		}
		conversion.DropKept(old)
	}
	for _, entry := range w.before.GetManagedFields() {
		if entry.APIVersion != w.before.GetAPIVersion() {
			continue
		}
		addFields(known.all, fieldsOf(entry))
		// A client-side apply also owns the defaults of its fields.
		if _, isTool := appliers.Tools[entry.Manager]; !isTool && entry.Manager != "kubectl-client-side-apply" && entry.Manager != "kubectl-create" {
			addFields(known.others, fieldsOf(entry))
		}
	}
	m, wanted := &merger{}, w.before.DeepCopy()
	m.mergeMap(wanted.Object, fileFields(old), fileFields(w.Object), known)
	if !m.removed {
		return after, failure
	}
	return p.tryPatch(ctx, w, wanted)
}

// fileFields returns the fields of a file as the server stores them. It always has labels and annotations, because tools add their own.
func fileFields(file *unstructured.Unstructured) map[string]any {
	object := file.DeepCopy()
	dropServerFields(object)
	listing.DropState(object)
	metadata := map[string]any{}
	for _, field := range []string{"labels", "annotations"} {
		values, _, _ := unstructured.NestedMap(object.Object, "metadata", field)
		metadata[field] = values
	}
	if object.GroupVersionKind().GroupKind() == (schema.GroupKind{Kind: "Secret"}) {
		texts, _, _ := unstructured.NestedStringMap(object.Object, "stringData")
		data, _, _ := unstructured.NestedMap(object.Object, "data")
		all := map[string]any{}
		maps.Copy(all, data)
		for key, text := range texts {
			all[key] = base64.StdEncoding.EncodeToString([]byte(text))
		}
		object.Object["data"] = all
		delete(object.Object, "stringData")
	}
	object.Object["metadata"] = metadata
	return object.Object
}

// owners has the managed fields of a value: of all managers, and of the ones that apply no files. They show the keys of lists without a schema.
type owners struct{ all, others map[string]any }

func (o owners) below(element string) owners {
	all, _ := o.all[element].(map[string]any)
	others, _ := o.others[element].(map[string]any)
	return owners{all, others}
}

func addFields(to, from map[string]any) {
	for element, value := range from {
		if to[element] == nil {
			to[element] = map[string]any{}
		}
		inner, _ := value.(map[string]any)
		addFields(to[element].(map[string]any), inner)
	}
}

// identifier returns a function that gives each item of a list its element in managed fields; nil for a list that is replaced as a whole.
func (o owners) identifier() func(item any) string {
	encode := func(form string, value any) string {
		text, _ := utiljson.Marshal(value) // it comes from JSON
		return form + string(text)
	}
	for element := range o.all {
		var keys map[string]any
		if strings.HasPrefix(element, "v:") {
			return func(item any) string { return encode("v:", item) }
		} else if text, keyed := strings.CutPrefix(element, "k:"); keyed && utiljson.Unmarshal([]byte(text), &keys) == nil {
			return func(item any) string {
				fields, _ := item.(map[string]any)
				for key := range keys {
					keys[key] = fields[key]
				}
				return encode("k:", keys)
			}
		}
	}
	return nil
}

// merger gives a live value the fields of the next file, without the ones that only the old file has.
type merger struct{ removed bool }

// merge returns nil if nothing is left of the value. It modifies live.
func (m *merger) merge(live, old, next any, known owners) any {
	switch live := live.(type) {
	case map[string]any:
		before, _ := old.(map[string]any)
		after, isMap := next.(map[string]any)
		if next != nil && !isMap {
			return next
		}
		if next == nil { // its defaults go with it
			maps.DeleteFunc(live, func(field string, _ any) bool { return known.others["f:"+field] == nil })
			m.removed = true
		}
		m.mergeMap(live, before, after, known)
		if len(live) == 0 && next == nil {
			return nil
		}
		return live
	case []any:
		before, _ := old.([]any)
		if after, isList := next.([]any); (isList || next == nil) && known.identifier() != nil {
			if merged := m.mergeList(live, before, after, known); len(merged) > 0 {
				return merged
			}
			return next
		}
		m.removed = m.removed || old != nil && !reflect.DeepEqual(old, next) // its keys may be unknown
	}
	m.removed = m.removed || live != nil && next == nil
	return next
}

func (m *merger) mergeMap(live, old, next map[string]any, known owners) {
	fields := map[string]any{}
	maps.Copy(fields, old)
	maps.Copy(fields, next)
	for field := range fields {
		if old[field] == nil && next[field] == nil {
			continue
		}
		live[field] = m.merge(live[field], old[field], next[field], known.below("f:"+field))
		if live[field] == nil {
			delete(live, field)
		}
	}
}

// mergeList returns the items of the next file in its order, and then the items that no file has.
func (m *merger) mergeList(live, old, next []any, known owners) (merged []any) {
	identify := known.identifier()
	find := func(list []any, id string) any {
		if at := slices.IndexFunc(list, func(item any) bool { return identify(item) == id }); at >= 0 {
			return list[at]
		}
		return nil
	}
	for _, item := range next {
		id := identify(item)
		merged = append(merged, m.merge(find(live, id), find(old, id), item, known.below(id)))
	}
	for _, item := range live {
		switch id := identify(item); {
		case find(next, id) != nil:
		case find(old, id) != nil:
			m.removed = true
		default:
			merged = append(merged, item)
		}
	}
	return merged
}
