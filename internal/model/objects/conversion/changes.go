// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	validationfield "k8s.io/apimachinery/pkg/util/validation/field"
)

// change describes a field of v1beta1 to its users. Paths begin at the object, and have [] for the items of a list.
type change struct {
	old string
	// stored is empty for a field without effect.
	stored string
	// advice is the alternative to a field without effect, or else the new form of a field.
	advice string
}

func (c change) describe(subject string) string {
	if c.stored == "" {
		return fmt.Sprintf("%s has no effect: %s", subject, c.advice)
	}
	return fmt.Sprintf("%s is %s in %s", subject, cmp.Or(c.advice, c.stored), Stored)
}

// Warnings names the replacement of each field in the spec of an object in v1beta1 that v1beta2 does not have. before is
// the object before an update, whose unchanged fields cause no warning; nil for a new one. Fields without effect are first.
func Warnings(before, after *unstructured.Unstructured) []string {
	form := forms[after.GetKind()]
	if form == nil || after.GroupVersionKind().Version != Old {
		return nil
	}
	var ignored, renamed []string
	for _, c := range form.changes("", "") {
		values := valuesAt(after.Object, c.old)
		setInSpec := strings.HasPrefix(c.old, "spec.") && len(values) > 0
		changed := setInSpec && (before == nil || !reflect.DeepEqual(values, valuesAt(before.Object, c.old)))
		if !changed {
			continue
		}
		if c.stored == "" {
			ignored = append(ignored, c.describe(c.old))
		} else {
			renamed = append(renamed, c.describe(c.old))
		}
	}
	slices.Sort(renamed)
	return append(ignored, renamed...)
}

// valuesAt returns the values at a path with [], except empty ones.
func valuesAt(from object, path string) []any {
	list, rest, throughList := strings.Cut(path, "[].")
	value := get(from, list)
	if !throughList {
		fields, isObject := value.(object)
		isZero := value == nil || value == "" || value == false
		if isZero || isObject && len(fields) == 0 {
			return nil
		}
		return []any{value}
	}
	var values []any
	items, _ := value.([]any)
	for _, one := range items {
		item, _ := one.(object)
		values = append(values, valuesAt(item, rest)...)
	}
	return values
}

var index = regexp.MustCompile(`\[[0-9]+\]`)

// oldPath returns the path in v1beta1 of a stored field, such as spec.files[2].path. It returns other paths unchanged.
func oldPath(changes []change, stored string) string {
	general := index.ReplaceAllString(stored, "[]")
	var best change
	for _, c := range changes {
		rest, found := strings.CutPrefix(general, c.stored)
		containsField := found && (rest == "" || rest[0] == '.' || rest[0] == '[')
		if containsField && len(c.stored) > len(best.stored) {
			best = c
		}
	}
	old := best.old + general[len(best.stored):]
	for _, number := range index.FindAllString(stored, -1) {
		old = strings.Replace(old, "[]", number, 1)
	}
	return old
}

// OldPath returns the path in v1beta1 of a field that an error about the stored form of a kind names.
func OldPath(kind, stored string) string {
	if forms[kind] == nil {
		return stored
	}
	return oldPath(forms[kind].changes("", ""), stored)
}

// Check returns the mistakes in an object of v1beta1 that its stored form no longer shows: references to other namespaces.
// It accepts mistakes that the object had before, which is nil for a new one.
func (c *Converter) Check(before, after *unstructured.Unstructured) validationfield.ErrorList {
	known, found := c.kinds[after.GroupVersionKind().GroupKind()]
	if !found {
		return nil
	}
	errs := known.foreignReferences(after.Object["spec"], after.GetNamespace())
	if before == nil || len(errs) == 0 {
		return errs
	}
	earlier := known.foreignReferences(before.Object["spec"], before.GetNamespace())
	return slices.DeleteFunc(errs, func(one *validationfield.Error) bool {
		return slices.ContainsFunc(earlier, func(other *validationfield.Error) bool { return one.Error() == other.Error() })
	})
}

func (k convertedKind) foreignReferences(spec any, own string) validationfield.ErrorList {
	var errs validationfield.ErrorList
	var visit func(path *validationfield.Path, schema *props, value any)
	visit = func(path *validationfield.Path, schema *props, value any) {
		switch value := value.(type) {
		case []any:
			for i, item := range value {
				if schema.Items != nil {
					visit(path.Index(i), schema.Items.Schema, item)
				}
			}
		case object:
			_, isReference := schema.Properties["fieldPath"]
			if namespace := getString(value, "namespace"); isReference && namespace != "" && namespace != own {
				errs = append(errs, validationfield.Invalid(path.Child("namespace"), namespace, "must be the namespace of this object, "+own+": remove the field"))
			}
			for name, property := range schema.Properties {
				if value[name] != nil {
					visit(path.Child(name), &property, value[name])
				}
			}
		}
	}
	visit(validationfield.NewPath("spec"), new(k.old.Properties["spec"]), spec)
	slices.SortFunc(errs, func(a, b *validationfield.Error) int { return strings.Compare(a.Field, b.Field) })
	return errs
}
