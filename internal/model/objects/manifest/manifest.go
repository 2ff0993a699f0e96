// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	// MaxBytes is the maximum size of a text. The API server stores objects of up to 1.5 MiB.
	MaxBytes = 32 << 20
	// MaxObjects is the maximum number of objects in a text.
	MaxObjects = 10_000
	// maxDepth is the maximum nesting depth. Each List within a List adds two levels.
	maxDepth = 1000
	// maxWarnings is the number of detailed warnings; further ones are only counted.
	maxWarnings = 10
)

// Object is an object with its position in the text.
type Object struct {
	*unstructured.Unstructured
	// Document counts the documents and JSON values with content. Line is the first line of the object.
	Document, Line int
	// Item is the position in Lists, such as "item 2"; empty outside of Lists.
	Item string
}

// Position names the document, the line and the item.
func (o Object) Position() string { return formatPosition(o.Document, o.Line, o.Item) }

// Content is the result of Read.
type Content struct {
	Objects []Object
	// Warnings describe valid but unexpected content, in sentences without a period.
	Warnings []string
}

// Read returns all objects of a text in order, with the items of Lists instead of the Lists. The error is an *Error.
func Read(raw []byte) (Content, error) { return (&reader{}).read(raw) }

// ReadWithArrays also takes arrays of objects, as Jsonnet and Terraform write them. ClusterResourceSets accept these, and kubectl does not.
func ReadWithArrays(raw []byte) (Content, error) { return (&reader{arrays: true}).read(raw) }

func (r *reader) read(raw []byte) (Content, error) {
	text, err := Text(raw)
	if err != nil {
		return Content{}, err
	}
	documents, err := splitDocuments(text)
	if err != nil {
		return Content{}, err
	}
	for _, one := range documents {
		values, err := r.values(one)
		if err != nil {
			return Content{}, err
		}
		for _, value := range values {
			if err := r.addObject(value.content, Object{Document: value.document, Line: value.line}, ""); err != nil {
				return Content{}, err
			}
		}
	}
	if r.omittedWarnings > 0 {
		r.found.Warnings = append(r.found.Warnings, fmt.Sprintf("%d more duplicate keys", r.omittedWarnings))
	}
	return r.found, nil
}

// value is the content of a YAML document, or one of several JSON values.
type value struct {
	content        any
	document, line int
}

type reader struct {
	arrays bool
	found  Content
	// documents counts the values so far.
	documents, omittedWarnings int
}

// values decodes a document. It tries JSON first if the text may be JSON: YAML supports neither several values in
// sequence nor all escapes of JSON.
func (r *reader) values(d document) ([]value, error) {
	opening := strings.TrimLeft(d.text, " \t\n")
	if opening[0] != '{' && opening[0] != '[' {
		return r.yaml(d)
	}
	before := *r
	values, wrongJSON := r.json(d)
	if wrongJSON == nil {
		return values, nil
	}
	*r = before
	values, wrongYAML := r.yaml(d)
	if inner := strings.TrimLeft(opening, "[{ \t\n"); wrongYAML != nil && inner != "" && inner[0] == '"' {
		return nil, wrongJSON
	}
	return values, wrongYAML
}

// addObject appends an object or the items of a List. inherited is the apiVersion and kind of the items, from the List.
func (r *reader) addObject(content any, at Object, inherited string) error {
	wrong := func(format string, values ...any) error {
		return &Error{Document: at.Document, Line: at.Line, Item: at.Item, Problem: fmt.Sprintf(format, values...)}
	}
	if items, isArray := content.([]any); isArray && r.arrays {
		return r.addItems(items, at, inherited)
	}
	fields, ok := content.(map[string]any)
	switch {
	case len(fields) == 0 && (ok || content == nil) && at.Item == "":
		return nil // an empty document
	case !ok:
		return wrong("expected a Kubernetes object, found %s", typeName(content))
	}
	object := &unstructured.Unstructured{Object: fields}
	if apiVersion, kind, has := strings.Cut(inherited, " "); has && fields["apiVersion"] == nil && fields["kind"] == nil {
		object.SetAPIVersion(apiVersion)
		object.SetKind(kind)
	}
	switch {
	case object.GetKind() == "":
		return wrong("not a Kubernetes object: kind is missing")
	case object.GetAPIVersion() == "":
		return wrong("apiVersion is missing")
	case object.GroupVersionKind().Version == "":
		return wrong("apiVersion %q does not have the form GROUP/VERSION", object.GetAPIVersion())
	}
	if items, listed := fields["items"]; listed && (object.IsList() || items == nil && strings.HasSuffix(object.GetKind(), "List")) {
		return r.addList(object, at)
	}
	if object.GetName() == "" {
		return wrong("%s has no metadata.name", object.GetKind())
	}
	if len(r.found.Objects) == MaxObjects {
		return wrong("more than %d objects; split the text", MaxObjects)
	}
	at.Unstructured = object
	r.found.Objects = append(r.found.Objects, at)
	return nil
}

func (r *reader) addList(list *unstructured.Unstructured, at Object) error {
	inherited := ""
	if kind := strings.TrimSuffix(list.GetKind(), "List"); kind != "" {
		inherited = list.GetAPIVersion() + " " + kind
	}
	items, _ := list.Object["items"].([]any)
	return r.addItems(items, at, inherited)
}

func (r *reader) addItems(items []any, at Object, inherited string) error {
	outer := at.Item
	for i, item := range items {
		at.Item = fmt.Sprintf("item %d", i+1)
		if outer != "" {
			at.Item = outer + "." + fmt.Sprint(i+1)
		}
		if err := r.addObject(item, at, inherited); err != nil {
			return err
		}
	}
	return nil
}

func typeName(content any) string {
	switch content.(type) {
	case nil:
		return "empty"
	case []any:
		return "a list"
	case string:
		return "text"
	case bool:
		return "true or false"
	default:
		return "a number"
	}
}

// warnDuplicateKey adds a warning.
func (r *reader) warnDuplicateKey(document, line int, key string) {
	if len(r.found.Warnings) >= maxWarnings {
		r.omittedWarnings++
		return
	}
	r.found.Warnings = append(r.found.Warnings, fmt.Sprintf("%s: duplicate key %q; the later value is used", formatPosition(document, line, ""), key))
}
