// SPDX-License-Identifier: Apache-2.0

package configs

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kubejson "k8s.io/apimachinery/pkg/util/json"

	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
)

// misfit is a part of a document that a strict decoder refuses.
type misfit struct {
	text string
	// isUnknown is true for a field that a later version may have.
	isUnknown bool
}

// fields compares documents with Go types. Unlike the errors of a decoder, its findings have no values, and name the field that was probably meant.
type fields struct {
	// secret keeps the names that the document has chosen out of the findings too.
	secret  bool
	misfits []misfit
}

// mostMisfits bounds the work for a document that is nothing but mistakes.
const mostMisfits = 10

var unmarshaler = reflect.TypeFor[json.Unmarshaler]()

func (f *fields) compare(path string, value any, to reflect.Type) {
	for to.Kind() == reflect.Pointer {
		to = to.Elem()
	}
	object, isObject := value.(map[string]any)
	list, isList := value.([]any)
	decodesItself := reflect.PointerTo(to).Implements(unmarshaler)
	switch {
	case value == nil, len(f.misfits) >= mostMisfits:
	case isObject && to.Kind() == reflect.Struct && !decodesItself:
		known := fieldsOf(to)
		for _, name := range slices.Sorted(maps.Keys(object)) {
			if field, exists := known[name]; exists {
				f.compare(below(path, name), object[name], field)
			} else if len(f.misfits) < mostMisfits {
				f.unknown(path, name, slices.Sorted(maps.Keys(known)))
			}
		}
	case isObject && to.Kind() == reflect.Map:
		for _, key := range slices.Sorted(maps.Keys(object)) {
			f.compare(below(path, f.shown(key)), object[key], to.Elem())
		}
	case isList && to.Kind() == reflect.Slice:
		for i, item := range list {
			f.compare(fmt.Sprintf("%s[%d]", path, i), item, to.Elem())
		}
	case !fits(value, to):
		f.misfits = append(f.misfits, misfit{text: path + ": the value must be " + describe(to)})
	}
}

func (f *fields) unknown(path, name string, known []string) {
	advice, meant := "correct or remove it", rules.Nearest(name, known)
	if meant != "" {
		advice = "did you mean " + meant + "?"
	}
	f.misfits = append(f.misfits, misfit{below(path, f.shown(name)) + ": there is no such field: " + advice, !strings.EqualFold(name, meant)})
}

var plainName = regexp.MustCompile(`^[-\w./]{1,64}$`)

func (f *fields) shown(name string) string {
	if f.secret {
		return "*"
	}
	return shown(name)
}

// shown makes a name of the user fit for a message.
func shown(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return fmt.Sprintf("%.40q", name)
}

func below(path, name string) string { return strings.TrimPrefix(path+"."+name, ".") }

func fieldsOf(of reflect.Type) map[string]reflect.Type {
	known := map[string]reflect.Type{}
	for field := range of.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name == "" && field.Anonymous {
			maps.Copy(known, fieldsOf(field.Type))
		} else if name != "" && name != "-" {
			known[name] = field.Type
		}
	}
	return known
}

func fits(value any, to reflect.Type) bool {
	if isQuantity(to) {
		_, valid := quantity(fmt.Sprint(value))
		return valid
	}
	text, err := json.Marshal(value)
	return err == nil && kubejson.Unmarshal(text, reflect.New(to).Interface()) == nil
}

func isQuantity(t reflect.Type) bool {
	return t == reflect.TypeFor[resource.Quantity]() || t == reflect.TypeFor[resource.QuantityValue]()
}

// plainQuantity keeps out exponents such as 1e-999999999, which the parser would work on for hours.
var plainQuantity = regexp.MustCompile(`^[-+]?[0-9.]{1,40}([a-zA-Z]{0,2}|[eE][-+]?[0-9]{1,2})$`)

func quantity(text string) (sign int, valid bool) {
	if !plainQuantity.MatchString(text) {
		return 0, false
	}
	parsed, err := resource.ParseQuantity(text)
	return parsed.Sign(), err == nil
}

func describe(t reflect.Type) string {
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[metav1.Duration](), t.Name() == "TimeOrMetaDuration":
		return "a time with a unit up to hours, such as 30s or 48h"
	case isQuantity(t):
		return "a quantity such as 512Mi"
	case kind == reflect.String:
		return "a text: put a number, true or false in quotes"
	case kind == reflect.Bool:
		return "true or false, without quotes"
	case kind == reflect.Slice:
		return "a list"
	case kind == reflect.Struct, kind == reflect.Map:
		return "a map of names and values"
	case kind == reflect.Float64:
		return "a number, without quotes"
	}
	return "a whole number in the range of " + t.Kind().String() + ", without quotes"
}
