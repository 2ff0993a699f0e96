// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"slices"
	"strings"
)

// environment has the facts from outside of an object's spec that its form in v1beta1 needs.
type environment struct {
	namespace string
	versions  Versions
}

// form converts a value. Both directions may change their argument, accept any value, because the API server also
// converts incomplete and unvalidated objects, and return nil to omit the value.
type form interface {
	toStored(e environment, old any) any
	toOld(e environment, stored any) any
	// schema derives the schema in v1beta1 from the stored one.
	schema(stored props) props
	// changes lists the differences below a value with these paths.
	changes(old, stored string) []change
}

// field is a difference between two objects. Its paths are relative to them, and empty in a version without the field.
type field struct {
	old, stored string
	// form converts the value; nil if it is the same.
	form form
	// oldSchema and advice describe a field of v1beta1 only.
	oldSchema props
	advice    string
}

func moved(old, stored string) field { return field{old: old, stored: stored} }

func converted(old, stored string, f form) field { return field{old: old, stored: stored, form: f} }

// within is a field with the same path and differences inside.
func within(path string, f form) field { return converted(path, path, f) }

// removed is a field that v1beta2 does not have. Users get the advice as a warning, unless it is empty.
func removed(old string, schema props, advice string) field {
	return field{old: old, oldSchema: schema, advice: advice}
}

// added is a field that v1beta1 does not have.
func added(stored string) field { return field{stored: stored} }

// mapping is the form of an object. Fields that it does not list are the same in both versions.
type mapping struct {
	byOld, byStored []field
	// afterToStored and afterToOld set values that depend on several fields; optional.
	afterToStored, afterToOld func(e environment, result object)
}

func fields(groups ...[]field) *mapping {
	all := slices.Concat(groups...)
	return &mapping{
		byOld:    deepestFirst(all, func(f field) string { return f.old }),
		byStored: deepestFirst(all, func(f field) string { return f.stored }),
	}
}

func fieldsOf(all ...field) *mapping { return fields(all) }

func (m *mapping) toStored(e environment, old any) any {
	return move(e, old, m.byOld, m.byStored, func(f field) (string, string) { return f.old, f.stored }, form.toStored, m.afterToStored)
}

func (m *mapping) toOld(e environment, stored any) any {
	return move(e, stored, m.byStored, m.byOld, func(f field) (string, string) { return f.stored, f.old }, form.toOld, m.afterToOld)
}

// move takes out all fields before it puts in any, because some exchange their places.
func move(e environment, value any, bySource, byTarget []field, paths func(field) (from, to string), convert func(form, environment, any) any, after func(environment, object)) any {
	result, ok := value.(object)
	if !ok {
		return value
	}
	taken := map[string]any{}
	for _, f := range bySource {
		if from, to := paths(f); from != "" {
			inner := take(result, from)
			if inner != nil && f.form != nil {
				inner = convert(f.form, e, inner)
			}
			if inner != nil && to != "" {
				taken[to] = inner
			}
		}
	}
	for _, f := range slices.Backward(byTarget) {
		if _, to := paths(f); taken[to] != nil {
			put(result, to, taken[to])
		}
	}
	if after != nil {
		after(e, result)
	}
	return result
}

func (m *mapping) schema(stored props) props {
	taken := map[string]props{}
	for _, f := range m.byStored {
		if f.stored == "" {
			taken[f.old] = *f.oldSchema.DeepCopy()
		} else if inner, found := takeSchema(&stored, f.stored); found {
			if f.form != nil {
				inner = f.form.schema(inner)
			}
			taken[f.old] = inner
		}
	}
	for _, f := range slices.Backward(m.byOld) {
		if inner, found := taken[f.old]; found && f.old != "" {
			putSchema(&stored, f.old, inner)
		}
	}
	return stored
}

func (m *mapping) changes(old, stored string) []change {
	var all []change
	for _, f := range m.byOld {
		one := change{old: join(old, f.old), stored: join(stored, f.stored)}
		switch {
		case f.old == "" || f.stored == "" && f.advice == "":
			continue
		case f.stored == "":
			all = append(all, change{old: one.old, advice: f.advice})
		case f.old != f.stored:
			all = append(all, one)
		}
		if f.form != nil {
			all = append(all, f.form.changes(one.old, one.stored)...)
		}
	}
	return all
}

func join(parent, path string) string { return strings.TrimPrefix(parent+"."+path, ".") }

// each is the form of a list.
type each struct{ item form }

func (l each) toStored(e environment, old any) any { return l.convert(e, old, form.toStored) }

func (l each) toOld(e environment, stored any) any { return l.convert(e, stored, form.toOld) }

func (l each) convert(e environment, list any, convert func(form, environment, any) any) any {
	items, _ := list.([]any)
	for i := range items {
		items[i] = convert(l.item, e, items[i])
	}
	return list
}

func (l each) schema(stored props) props {
	stored.Items.Schema = new(l.item.schema(*stored.Items.Schema))
	return stored
}

func (l each) changes(old, stored string) []change { return l.item.changes(old+"[]", stored+"[]") }
