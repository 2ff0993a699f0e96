// SPDX-License-Identifier: Apache-2.0

// Package names renders the naming templates of Machines, such as "{{ .machineSet.name }}-{{ .random }}".
//
// Any user of one namespace can write such a template. So it may only use what takes no more time and memory than the
// text is long: fields, if, with and a few functions. This is stricter than package templates, whose limits suit longer
// texts.
package names

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"
)

const (
	// MaxLength is the maximum length of a Machine's name, which also becomes a label value.
	MaxLength = 63
	// maxTemplateLength is in bytes. The API accepts 256 characters.
	maxTemplateLength = 1024
)

// allowedFunctions need no more time and memory than the template is long.
var allowedFunctions = []string{"and", "eq", "ge", "gt", "index", "le", "len", "lt", "ne", "not", "or", "slice"}

// Template is a parsed naming template.
type Template struct {
	field  string
	text   string
	parsed *template.Template
}

// Parse parses the field machineNaming.template.
func Parse(text string) (Template, error) { return ParseField("machineNaming.template", text) }

// ParseField parses a field. The errors of ParseField and Render name it.
func ParseField(field, text string) (Template, error) {
	if len(text) > maxTemplateLength {
		return Template{}, fmt.Errorf("%s has %d bytes, the maximum is %d; shorten it", field, len(text), maxTemplateLength)
	}
	parsed, err := template.New(field).Option("missingkey=error").Parse(text)
	if err != nil {
		return Template{}, fmt.Errorf("%s %q: %w", field, text, err)
	}
	if parsed.Tree == nil {
		return Template{}, fmt.Errorf("%s %q renders an empty name; use {{ .random }} in it", field, text)
	}
	if word := disallowed(parsed.Root); word != "" || len(parsed.Templates()) > 1 {
		return Template{}, fmt.Errorf("%s %q uses %s; only fields, if, with and the functions %s are allowed",
			field, text, cmp.Or(word, "nested templates"), strings.Join(allowedFunctions, ", "))
	}
	return Template{field: field, text: text, parsed: parsed}, nil
}

// Render renders a name from the values and random, which the template uses as .random. If the name is too long, the part
// before random is truncated.
func (t Template) Render(values map[string]any, random string) (string, error) {
	data := map[string]any{}
	maps.Copy(data, values)
	data["random"] = random
	var out strings.Builder
	if err := t.parsed.Execute(&out, data); err != nil {
		return "", fmt.Errorf("%s %q: %w", t.field, t.text, err)
	}
	name := out.String()
	if len(name) <= MaxLength {
		return name, nil
	}
	if !strings.HasSuffix(name, random) {
		return "", fmt.Errorf("%s %q renders %q, which is longer than %d characters", t.field, t.text, name, MaxLength)
	}
	return strings.TrimRight(name[:MaxLength-len(random)-1], "-.") + "-" + random, nil
}

// disallowed returns the first word of a template that could take unlimited time or memory; empty if there is none.
func disallowed(node parse.Node) string {
	switch node := node.(type) {
	case *parse.ListNode:
		if node == nil {
			return ""
		}
		return firstDisallowed(node.Nodes...)
	case *parse.TextNode, *parse.CommentNode, *parse.FieldNode, *parse.VariableNode, *parse.DotNode, *parse.NilNode,
		*parse.BoolNode, *parse.NumberNode, *parse.StringNode:
		return ""
	case *parse.ActionNode:
		return disallowed(node.Pipe)
	case *parse.PipeNode:
		if node == nil {
			return ""
		}
		for _, command := range node.Cmds {
			if word := firstDisallowed(command.Args...); word != "" {
				return word
			}
		}
		return ""
	case *parse.IfNode:
		return firstDisallowed(node.Pipe, node.List, node.ElseList)
	case *parse.WithNode:
		return firstDisallowed(node.Pipe, node.List, node.ElseList)
	case *parse.IdentifierNode:
		if slices.Contains(allowedFunctions, node.Ident) {
			return ""
		}
		return node.Ident
	case *parse.ChainNode:
		return disallowed(node.Node)
	default:
		word, _, _ := strings.Cut(strings.Trim(node.String(), "{} "), " ")
		return word
	}
}

func firstDisallowed(nodes ...parse.Node) string {
	for _, node := range nodes {
		if word := disallowed(node); word != "" {
			return word
		}
	}
	return ""
}
