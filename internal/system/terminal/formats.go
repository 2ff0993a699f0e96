// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"bytes"
	"encoding/json"
	"fmt"
	"unicode/utf16"

	yamlnode "go.yaml.in/yaml/v3"
	"sigs.k8s.io/yaml"
)

// JSON encodes a value as indented JSON with all unsafe characters escaped. Programs decode the same value.
func JSON(value any) ([]byte, error) {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return nil, err
	}
	return append(escapeStrings(text, jsonEscape), '\n'), nil
}

// YAML encodes a value as YAML with all unsafe characters escaped.
func YAML(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	// The YAML parser rejects some raw control characters and loses others, so escape them first.
	text = escapeStrings(text, yamlEscape)
	document, err := yaml.JSONToYAML(text)
	if err != nil || firstUnsafe(string(document), isSafeOrWhitespace) < 0 {
		return document, err
	}
	return quotedYAML(value)
}

// escapeStrings replaces unsafe characters. They may occur only in quoted strings, which is always true in JSON.
func escapeStrings(text []byte, form func(rune) string) []byte {
	if firstUnsafe(string(text), isSafeOrWhitespace) < 0 {
		return text
	}
	var out bytes.Buffer
	for _, r := range string(text) {
		if isSafeOrWhitespace(r) {
			out.WriteRune(r)
		} else {
			out.WriteString(form(r))
		}
	}
	return out.Bytes()
}

func jsonEscape(r rune) string {
	form := ""
	for _, unit := range utf16.AppendRune(nil, r) {
		form += fmt.Sprintf(`\u%04x`, unit)
	}
	return form
}

func yamlEscape(r rune) string { return fmt.Sprintf(`\U%08X`, r) }

// quotedYAML double-quotes the strings that need escapes. The YAML encoder prints bidirectional and invisible
// characters raw.
func quotedYAML(value any) ([]byte, error) {
	text, err := sortedJSON(value)
	if err != nil {
		return nil, err
	}
	var root yamlnode.Node
	if err := yamlnode.Unmarshal(escapeStrings(text, yamlEscape), &root); err != nil {
		return nil, err
	}
	restyle(&root)
	var document bytes.Buffer
	encoder := yamlnode.NewEncoder(&document)
	encoder.SetIndent(2)
	if err := encoder.Encode(&root); err != nil {
		return nil, err
	}
	return escapeStrings(document.Bytes(), yamlEscape), nil
}

// sortedJSON encodes a value as JSON with sorted fields, the order of Slipway's YAML output.
func sortedJSON(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var fields any
	if err := decoder.Decode(&fields); err != nil {
		return nil, err
	}
	return json.Marshal(fields)
}

func restyle(node *yamlnode.Node) {
	node.Style = 0
	if node.Kind == yamlnode.ScalarNode && firstUnsafe(node.Value, isSafeOrWhitespace) >= 0 {
		node.Style = yamlnode.DoubleQuotedStyle
	}
	for _, child := range node.Content {
		restyle(child)
	}
}
