// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"
	"strings"
)

// element returns the schema inside lists and maps, and the suffix that they add to a path.
func element(field schema) (inner *schema, suffix string) {
	switch {
	case field.Items != nil:
		inner, suffix = element(*field.Items.Schema)
		return inner, "[]" + suffix
	case field.AdditionalProperties != nil && field.AdditionalProperties.Schema != nil:
		inner, suffix = element(*field.AdditionalProperties.Schema)
		return inner, ".*" + suffix
	}
	return &field, ""
}

// typeName returns the type of a field. forObject is the text for an object with known fields.
func typeName(field schema, forObject string) string {
	switch {
	case field.Items != nil:
		return "list of " + typeName(*field.Items.Schema, forObject)
	case field.AdditionalProperties != nil && field.AdditionalProperties.Schema != nil:
		return "map of " + typeName(*field.AdditionalProperties.Schema, forObject)
	case len(field.Properties) > 0:
		return forObject
	case field.XIntOrString:
		return "integer or string"
	case field.Type == "":
		return "any"
	case field.Format != "":
		return field.Type + " (" + field.Format + ")"
	}
	return field.Type
}

func defaultOf(field schema) string {
	if field.Default == nil {
		return ""
	}
	return code(string(field.Default.Raw))
}

func describeField(parent *schema, name string) string {
	field := parent.Properties[name]
	text := prose(field.Description)
	if slices.Contains(parent.Required, name) {
		text = "**Required.** " + text
	}
	var values []string
	inner, _ := element(field)
	for _, value := range inner.Enum {
		values = append(values, string(value.Raw))
	}
	if len(values) > 0 {
		text += " Values: " + codeList(values) + "."
	}
	return strings.TrimSpace(text)
}
