// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/templates"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// A JSON patch replaces a whole field. If a user has edited a built-in class to write a field that one of its added patches also writes, either the
// user's files or flags, or those of the variable, would vanish from the machines.

// written has the values that added patches have given to a template, by their JSON pointers.
type written map[string]any

// applyAdded applies an operation of an added patch, which must keep what the field had.
func (p *patcher) applyAdded(operation clusterv1.JSONPatch, template *unstructured.Unstructured, values map[string]any) error {
	before := valueAt(template, operation.Path)
	err := p.applyOperation(operation, template, values)
	if _, limited := errors.AsType[*templates.LimitError](err); limited {
		return fmt.Errorf("%w: %w", err, errTooLarge)
	} else if err != nil {
		return err
	}
	after := valueAt(template, operation.Path)
	switch before.(type) {
	case map[string]any, []any:
		if !keeps(after, before) {
			return errEditedClass
		}
	}
	p.written[operation.Path] = copyJSON(after)
	return nil
}

var (
	errEditedClass = errors.New("an edit of the class sets this field too: move its content into the variables, or do without the variable for this field")
	errTooLarge    = errors.New("the values of the variables are too large: put the contents of large files into a Secret")
)

// check reports a value that a later patch has replaced.
func (w written) check(class *clusterv1.ClusterClass, template *unstructured.Unstructured) error {
	var lost []string
	for path, value := range w {
		if !keeps(valueAt(template, path), value) {
			lost = append(lost, path)
		}
	}
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("ClusterClass %s: %s of %s: %w", class.Name, slices.Min(lost), template.GetKind(), errEditedClass)
}

// keeps reports whether a value has all fields and items of an earlier one, apart from the flags that kubeletConfig is meant to replace.
func keeps(now, earlier any) bool {
	switch earlier := earlier.(type) {
	case nil:
		return true
	case map[string]any:
		fields, _ := now.(map[string]any)
		for name, value := range earlier {
			if !keeps(fields[name], value) {
				return false
			}
		}
		return true
	case []any:
		items, _ := now.([]any)
		return !slices.ContainsFunc(earlier, func(item any) bool {
			fields, _ := item.(map[string]any)
			return !builtin.YieldsToConfig(fields["name"]) && !slices.ContainsFunc(items, func(other any) bool { return keeps(other, item) })
		})
	}
	return reflect.DeepEqual(now, earlier)
}

// valueAt is nil for a missing field, and for a pointer into a list.
func valueAt(template *unstructured.Unstructured, pointer string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(template.Object, splitPointer(pointer)...)
	return value
}
