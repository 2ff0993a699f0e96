// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"errors"
	"fmt"
	"io"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// yaml decodes a document with one YAML value. The value comes from Kubernetes' library, as in kubectl, which implements
// YAML 1.1.
func (r *reader) yaml(d document) ([]value, error) {
	root, err := r.syntax(d)
	if err != nil {
		return nil, err
	}
	one := value{document: r.documents, line: d.line + root.Line - 1}
	if err := utilyaml.Unmarshal([]byte(d.text), &one.content); err != nil {
		return nil, &Error{Document: one.document, Line: one.line, Problem: "invalid YAML or JSON: " + foreign.YAMLProblem(err)}
	}
	return []value{one}, nil
}

// syntax parses a document. Its tree provides line numbers, duplicate keys and the size of expanded aliases.
func (r *reader) syntax(d document) (*yaml.Node, error) {
	r.documents++
	wrong := func(line int, format string, values ...any) error {
		return &Error{Document: r.documents, Line: d.line + line - 1, Problem: fmt.Sprintf(format, values...)}
	}
	if at := firstUnprintable(d.text); at >= 0 {
		letter := []rune(d.text[at : at+min(4, len(d.text)-at)])[0]
		return nil, wrong(1+strings.Count(d.text[:at], "\n"), "control character %U; the file may be damaged or binary", letter)
	}
	root, err := parseYAML(d.text)
	if err != nil {
		line := errorLine(d.text, err)
		return nil, wrong(line, "invalid YAML or JSON: %s%s", foreign.YAMLProblem(err), syntaxHint(d.text, line))
	}
	t := syntaxTree{reader: r, lineOffset: d.line - 1, measured: map[*yaml.Node]expandedSize{}, maxSize: 4*len(d.text) + 4<<20}
	_, err = t.measure(root, 0)
	return root, err
}

// parseYAML parses a text that must contain only one value.
func parseYAML(text string) (*yaml.Node, error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	root := &yaml.Node{}
	if err := decoder.Decode(root); err != nil {
		return nil, err
	}
	err := decoder.Decode(&yaml.Node{})
	if err == nil {
		err = errors.New("more than one value; separate them with ---")
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return root.Content[0], nil
}

// maxSearchedBytes limits the search for the line of an error.
const maxSearchedBytes = 1 << 20

// errorLine returns the line of an error: the last line of the shortest prefix of the text that has the same error.
func errorLine(text string, fault error) int {
	if len(text) > maxSearchedBytes {
		return max(foreign.YAMLLine(fault.Error()), 1)
	}
	lines, same := strings.SplitAfter(text, "\n"), foreign.YAMLProblem(fault)
	ends := make([]int, len(lines))
	for i, end := 0, 0; i < len(lines); i++ {
		end += len(lines[i])
		ends[i] = end
	}
	found := sort.Search(len(lines), func(i int) bool {
		_, err := parseYAML(text[:ends[i]])
		return err != nil && foreign.YAMLProblem(err) == same
	})
	return min(found+1, len(lines))
}

// syntaxHint explains frequent mistakes in a line; empty for none.
func syntaxHint(text string, number int) string {
	for line := range strings.Lines(text) {
		number--
		if number > 0 {
			continue
		}
		content := strings.TrimLeft(line, " ")
		switch {
		case strings.HasPrefix(content, "\t"):
			return "; indent with spaces, not tabs"
		case strings.HasPrefix(content, "```"):
			return "; remove Markdown fences"
		case strings.HasPrefix(content, "//"):
			return "; a comment begins with #"
		}
		break
	}
	if strings.HasPrefix(strings.TrimSpace(text), "//") { // the error is in a later line
		return "; a comment begins with #"
	}
	if strings.Contains(text, ":\u00a0") {
		return "; replace the no-break space (U+00A0) after the colon"
	}
	return ""
}

// syntaxTree checks the syntax tree of a value.
type syntaxTree struct {
	*reader
	// lineOffset is the number of lines before the document.
	lineOffset int
	measured   map[*yaml.Node]expandedSize
	maxSize    int
}

// expandedSize is the size of a node after the expansion of aliases.
type expandedSize struct {
	// size counts nodes and bytes of text. depth is the nesting depth; it is 0 until the node has been measured.
	size, depth int
}

func (t *syntaxTree) measure(node *yaml.Node, level int) (expandedSize, error) {
	wrong := func(format string, values ...any) (expandedSize, error) {
		return expandedSize{}, &Error{Document: t.documents, Line: t.lineOffset + node.Line, Problem: fmt.Sprintf(format, values...)}
	}
	all, seen := t.measured[node]
	switch {
	case seen && all.depth == 0:
		return wrong("an alias refers to its own parent")
	case level+all.depth > maxDepth:
		return wrong("nested more than %d levels deep", maxDepth)
	case seen:
		return all, nil
	}
	t.measured[node] = expandedSize{}
	if node.Kind == yaml.MappingNode {
		t.warnDuplicateKeys(node)
	}
	parts := node.Content
	if node.Kind == yaml.AliasNode {
		parts = []*yaml.Node{node.Alias}
	}
	all = expandedSize{size: 1 + len(node.Value), depth: 1}
	for _, part := range parts {
		inner, err := t.measure(part, level+1)
		if err != nil {
			return expandedSize{}, err
		}
		all.depth = max(all.depth, 1+inner.depth)
		all.size += inner.size
		if all.size > t.maxSize {
			return wrong("the value is too large after the expansion of aliases; use fewer of them")
		}
	}
	t.measured[node] = all
	return all, nil
}

// warnDuplicateKeys warns of duplicate keys, except the merge key "<<", which may occur several times.
func (t *syntaxTree) warnDuplicateKeys(mapping *yaml.Node) {
	seen := make(map[string]bool, len(mapping.Content)/2)
	for i := 0; i < len(mapping.Content); i += 2 {
		key := mapping.Content[i]
		if key.Kind != yaml.ScalarNode || key.Value == "<<" {
			continue
		}
		if seen[key.Value] {
			t.warnDuplicateKey(t.documents, t.lineOffset+key.Line, key.Value)
		}
		seen[key.Value] = true
	}
}
