// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"errors"
	"fmt"
	"strings"
	"text/template/parse"

	"github.com/slipway-project/slipway/internal/model/templates"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// renderTemplate renders a file's content as a Go template. The only variable is .controlPlane.version; using
// it while the control plane has no version is an error. The data has no lists, so loops and nested templates
// are refused; package templates limits the rest. Errors appear in conditions and events. For content from a
// Secret they contain the line number at most.
func renderTemplate(content, controlPlaneVersion string, fromSecret bool) (string, error) {
	if len(content) > templates.MaxTextBytes {
		return "", fmt.Errorf("its template has %d bytes; the maximum is %d; make it shorter, or set contentFormat to Raw", len(content), templates.MaxTextBytes)
	}
	because := func(err error) string {
		if fromSecret {
			return errorLineOf(err)
		}
		return err.Error()
	}
	parsed, err := templates.Parse("content", content, nil)
	if err != nil {
		return "", fmt.Errorf("it is not a Go template (%s); correct it, or set contentFormat to Raw", because(err))
	}
	if len(parsed.Parsed.Templates()) > 1 {
		return "", errors.New("its template defines other templates; write it without define and block")
	}
	if parsed.Parsed.Tree == nil { // only comments
		return "", nil
	}
	if err := checkTemplateNodes(parsed.Parsed.Root, content); err != nil {
		return "", err
	}
	controlPlane := map[string]any{}
	if controlPlaneVersion != "" {
		controlPlane["version"] = controlPlaneVersion
	}
	out, err := parsed.Execute(map[string]any{"controlPlane": controlPlane})
	if err != nil {
		return "", fmt.Errorf("its template cannot be rendered (%s); the only variable is .controlPlane.version, which exists when the cluster's control plane has a version", because(err))
	}
	return out, nil
}

// errorLineOf returns the line number of an error without text from the template.
func errorLineOf(err error) string {
	if line := foreign.TemplateLine(err); line != "" {
		return "line " + line
	}
	return "its text is not shown"
}

// checkTemplateNodes refuses statements that could run forever.
func checkTemplateNodes(node parse.Node, content string) error {
	refused := func(word string) error {
		line := 1 + strings.Count(content[:node.Position()], "\n")
		return fmt.Errorf("its template uses %s in line %d; range and template are not allowed here", word, line)
	}
	var branches []*parse.ListNode
	switch n := node.(type) {
	case *parse.RangeNode:
		return refused("range")
	case *parse.TemplateNode:
		return refused("template")
	case *parse.ListNode:
		branches = []*parse.ListNode{n}
	case *parse.IfNode:
		branches = []*parse.ListNode{n.List, n.ElseList}
	case *parse.WithNode:
		branches = []*parse.ListNode{n.List, n.ElseList}
	}
	for _, branch := range branches {
		if branch == nil {
			continue
		}
		for _, child := range branch.Nodes {
			if err := checkTemplateNodes(child, content); err != nil {
				return err
			}
		}
	}
	return nil
}
