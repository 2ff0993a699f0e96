// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// Text returns a text in UTF-8 with Unix line ends, for callers that change it before Read. The error is an *Error.
func Text(raw []byte) (string, error) {
	if len(raw) > MaxBytes {
		return "", &Error{Problem: fmt.Sprintf("the text is larger than %d MiB; split it", MaxBytes>>20)}
	}
	return decodeText(raw)
}

// Unquoted is a value without quotes, as it was typed. YAML would guess a type, and turn 010 into 8, 1.30 into 1.3 and no
// into false.
type Unquoted string

// ReadValue returns one value in YAML or JSON, for callers that know the types of its parts. It consists of map[string]any,
// []any, string, Unquoted and nil. The error is an *Error.
func ReadValue(raw []byte) (any, error) {
	text, err := Text(raw)
	if err != nil {
		return nil, err
	}
	documents, err := splitDocuments(text)
	if err != nil || len(documents) == 0 {
		return nil, err
	}
	if len(documents) > 1 {
		return nil, &Error{Line: documents[1].line, Problem: "expected one document"}
	}
	root, err := (&reader{}).syntax(documents[0])
	if err != nil {
		return nil, err
	}
	return asTyped(root), nil
}

// ReadSettings returns the fields of a configuration file, which need not be a Kubernetes object. All its scalars are
// strings, as they were typed. The error is an *Error.
func ReadSettings(raw []byte) (map[string]any, error) {
	value, err := ReadValue(raw)
	fields, ok := asStrings(value).(map[string]any)
	if !ok && value != nil {
		return nil, &Error{Problem: "expected one document with names and values"}
	}
	return fields, err
}

// asTyped expands aliases, so it needs a tree that has been measured.
func asTyped(node *yaml.Node) any {
	switch {
	case node.Kind == yaml.AliasNode:
		return asTyped(node.Alias)
	case node.Kind == yaml.MappingNode:
		return fieldsAsTyped(node)
	case node.Kind == yaml.SequenceNode:
		items := make([]any, len(node.Content))
		for i, item := range node.Content {
			items[i] = asTyped(item)
		}
		return items
	case node.ShortTag() == "!!null":
		return nil
	case node.Style == 0:
		return Unquoted(node.Value)
	}
	return node.Value
}

func fieldsAsTyped(mapping *yaml.Node) map[string]any {
	fields := map[string]any{}
	for i := 0; i < len(mapping.Content); i += 2 {
		key, value := mapping.Content[i], asTyped(mapping.Content[i+1])
		if key.Kind == yaml.AliasNode {
			key = key.Alias
		}
		if key.ShortTag() != "!!merge" {
			fields[key.Value] = value
			continue
		}
		sources, isList := value.([]any)
		if !isList {
			sources = []any{value}
		}
		for _, source := range sources {
			merged, _ := source.(map[string]any)
			for name, inner := range merged {
				if _, set := fields[name]; !set {
					fields[name] = inner
				}
			}
		}
	}
	return fields
}

func asStrings(value any) any {
	switch value := value.(type) {
	case Unquoted:
		return string(value)
	case map[string]any:
		for name, inner := range value {
			value[name] = asStrings(inner)
		}
	case []any:
		for i, inner := range value {
			value[i] = asStrings(inner)
		}
	}
	return value
}
