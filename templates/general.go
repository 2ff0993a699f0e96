// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"reflect"
	"strings"
	"text/template"
)

// maxValueDepth limits nested maps and lists. Deeper ones, and maps that contain themselves, would exhaust the stack when
// they are printed.
const maxValueDepth = 100

// ParseGeneral parses a template with functions of any signature. It limits the size of their arguments and results, so a
// function must not build much more than it receives. A missing map key evaluates to nothing.
func ParseGeneral(name, text string, functions template.FuncMap) (*Template, error) {
	return newTemplate(name, text, "missingkey=default", func(t *Template) template.FuncMap {
		all := t.functions(nil)
		for name, function := range functions {
			if strings.Contains(text, name) { // wrapping hundreds of functions takes longer than most evaluations
				all[name] = t.limitedGeneral(function)
			}
		}
		return all
	})
}

var errorType = reflect.TypeFor[error]()

// limitedGeneral returns a function with the same parameters that fails when its arguments or its result are too large.
func (t *Template) limitedGeneral(function any) any {
	call := reflect.ValueOf(function)
	signature := call.Type()
	parameters := make([]reflect.Type, signature.NumIn())
	for i := range parameters {
		parameters[i] = signature.In(i)
	}
	result := signature.Out(0)
	failed := func(err error) []reflect.Value {
		return []reflect.Value{reflect.Zero(result), reflect.ValueOf(&err).Elem()}
	}
	limited := reflect.FuncOf(parameters, []reflect.Type{result, errorType}, signature.IsVariadic())
	return reflect.MakeFunc(limited, func(arguments []reflect.Value) []reflect.Value {
		if err := t.addValues(arguments); err != nil {
			return failed(err)
		}
		var results []reflect.Value
		if signature.IsVariadic() {
			results = call.CallSlice(arguments)
		} else {
			results = call.Call(arguments)
		}
		if len(results) > 1 && !results[1].IsNil() {
			return failed(results[1].Interface().(error))
		}
		if err := t.addValues(results[:1]); err != nil {
			return failed(err)
		}
		return []reflect.Value{results[0], reflect.Zero(errorType)}
	}).Interface()
}

// addValues adds the size of values to the work of the evaluation.
func (t *Template) addValues(values []reflect.Value) error {
	left := MaxTextBytes
	for _, value := range values {
		if !measure(value, &left, maxValueDepth) {
			return limitError("a value grows beyond %d bytes or %d levels", MaxTextBytes, maxValueDepth)
		}
	}
	if t.usage.stringBytes += MaxTextBytes - left; t.usage.stringBytes > maxStringWorkBytes {
		return limitError("it builds values of more than %d bytes in total", maxStringWorkBytes)
	}
	return nil
}

// measure subtracts the size of a value, and reports whether it is within the limits.
func measure(value reflect.Value, left *int, depth int) bool {
	const overhead = 8
	if *left -= overhead; *left < 0 || depth == 0 {
		return false
	}
	switch value.Kind() {
	case reflect.String:
		*left -= value.Len()
	case reflect.Interface, reflect.Pointer:
		return value.IsNil() || measure(value.Elem(), left, depth-1)
	case reflect.Slice, reflect.Array:
		for i := range value.Len() {
			if !measure(value.Index(i), left, depth-1) {
				return false
			}
		}
	case reflect.Map:
		for entries := value.MapRange(); entries.Next(); {
			if !measure(entries.Key(), left, depth-1) || !measure(entries.Value(), left, depth-1) {
				return false
			}
		}
	default: // a number, a boolean or a structure of a function
	}
	return *left >= 0
}
