// SPDX-License-Identifier: Apache-2.0

package messages

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/plan"
)

const rewordedPrefix = "reworded-"

// reword hashes a message, so that equal messages stay equal.
func reword(message string) string {
	if message == "" {
		return ""
	}
	sum := fnv.New64a()
	_, _ = io.WriteString(sum, message)
	return fmt.Sprintf("%s%016x", rewordedPrefix, sum.Sum64())
}

// rewording copies a snapshot and replaces the messages of its conditions, failures and errors.
type rewording struct {
	controller, kind string
	foreign          map[string]bool
	// copies contains the copies of pointers, because a snapshot may hold an object more than once.
	copies map[any]reflect.Value
	// own contains the types of conditions that the controller itself wrote to the current object. It may
	// compare their messages with the ones it wants, to find out whether to write.
	own []string
}

func (r *rewording) copy(value reflect.Value) reflect.Value {
	if !holdsMessages(value.Type()) {
		return value
	}
	switch value.Kind() {
	case reflect.Pointer:
		if value.IsNil() {
			return value
		}
		if copied, done := r.copies[value.Interface()]; done {
			return copied
		}
		copied := reflect.New(value.Type().Elem())
		r.copies[value.Interface()] = copied
		copied.Elem().Set(r.copy(value.Elem()))
		return copied
	case reflect.Interface:
		if value.IsNil() {
			return value
		}
		copied := reflect.New(value.Type()).Elem()
		copied.Set(r.copy(value.Elem()))
		return copied
	case reflect.Slice:
		if value.IsNil() {
			return value
		}
		copied := reflect.MakeSlice(value.Type(), value.Len(), value.Len())
		for i := range value.Len() {
			copied.Index(i).Set(r.copy(value.Index(i)))
		}
		return copied
	case reflect.Map:
		if value.IsNil() {
			return value
		}
		if fields, ok := value.Interface().(map[string]any); ok {
			if kind, _ := fields["kind"].(string); r.foreign[kind] {
				return value
			}
			return reflect.ValueOf(rewordJSON(fields))
		}
		copied := reflect.MakeMapWithSize(value.Type(), value.Len())
		for _, key := range value.MapKeys() {
			field := r.copy(value.MapIndex(key))
			if text, ok := field.Interface().(string); ok && key.Interface() == "message" {
				field = reflect.ValueOf(reword(text))
			}
			copied.SetMapIndex(key, field)
		}
		return copied
	case reflect.Struct:
		return r.copyStruct(value)
	}
	return value
}

// rewordJSON copies an unstructured object without reflection. Its largest part, the managed fields, has no messages.
func rewordJSON(value any) any {
	switch value := value.(type) {
	case map[string]any:
		copied := maps.Clone(value)
		for name, field := range value {
			if text, ok := field.(string); ok && name == "message" {
				copied[name] = reword(text)
			} else if !ok && name != "managedFields" {
				copied[name] = rewordJSON(field)
			}
		}
		return copied
	case []any:
		copied := slices.Clone(value)
		for i, item := range value {
			copied[i] = rewordJSON(item)
		}
		return copied
	}
	return value
}

func (r *rewording) copyStruct(value reflect.Value) reflect.Value {
	if kind := value.FieldByName("Kind"); kind.Kind() == reflect.String && r.foreign[kind.String()] {
		return value
	}
	copied := reflect.New(value.Type()).Elem()
	copied.Set(value)
	switch object := value.Interface().(type) {
	case metav1.Condition:
		if !slices.Contains(r.own, object.Type) {
			object.Message = reword(object.Message)
		}
		return reflect.ValueOf(object)
	case plan.Failure:
		object.Action, object.Message = reword(object.Action), reword(object.Message)
		return reflect.ValueOf(object)
	}
	if metadata := value.FieldByName("ObjectMeta"); metadata.IsValid() && value.Type().Name() != r.kind {
		if metadata, ok := metadata.Interface().(metav1.ObjectMeta); ok {
			outer := r.own
			r.own = appliedConditions(metadata.ManagedFields, r.controller)
			defer func() { r.own = outer }()
		}
	}
	for i := range value.NumField() {
		field := copied.Field(i)
		switch {
		case !field.CanSet():
		case field.Kind() == reflect.String && value.Type().Field(i).Name == "Err":
			field.SetString(reword(field.String()))
		default:
			field.Set(r.copy(field))
		}
	}
	return copied
}

// appliedConditions returns the types of the conditions that a controller applied to an object.
func appliedConditions(managed []metav1.ManagedFieldsEntry, controller string) []string {
	var types []string
	for _, entry := range managed {
		if !strings.HasPrefix(entry.Manager+"-", plan.FieldManager(controller)+"-") || entry.FieldsV1 == nil {
			continue
		}
		var fields struct {
			Status struct {
				Conditions map[string]any `json:"f:conditions"`
			} `json:"f:status"`
		}
		if err := json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields); err != nil {
			continue
		}
		for key := range fields.Status.Conditions {
			var condition struct{ Type string }
			if selector, ok := strings.CutPrefix(key, "k:"); ok && json.Unmarshal([]byte(selector), &condition) == nil {
				types = append(types, condition.Type)
			}
		}
	}
	return types
}

// messageTypes caches the results of holdsMessages.
var messageTypes sync.Map

// holdsMessages reports whether a value of a type may contain a message.
func holdsMessages(t reflect.Type) bool {
	cached, done := messageTypes.Load(t)
	if !done {
		cached, _ = messageTypes.LoadOrStore(t, reachesMessages(t, map[reflect.Type]bool{}))
	}
	return cached == true
}

// reachesMessages visits each type once, because types can contain themselves.
func reachesMessages(t reflect.Type, visited map[reflect.Type]bool) bool {
	if visited[t] {
		return false
	}
	visited[t] = true
	holds := false
	switch t.Kind() {
	case reflect.Interface:
		holds = true
	case reflect.Pointer, reflect.Slice, reflect.Map:
		holds = reachesMessages(t.Elem(), visited)
	case reflect.Struct:
		holds = t == reflect.TypeFor[metav1.Condition]() || t == reflect.TypeFor[plan.Failure]()
		for i := range t.NumField() {
			field := t.Field(i)
			holds = holds || field.IsExported() && (field.Name == "Err" && field.Type.Kind() == reflect.String || reachesMessages(field.Type, visited))
		}
	}
	return holds
}
