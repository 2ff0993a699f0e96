// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"errors"
	"maps"
	"regexp"
	"strings"
	"text/template"
	"unicode"
)

// Template is a parsed template. It is not safe for concurrent use.
type Template struct {
	// Parsed is the template with the calls that charge its work, for callers that restrict the language further.
	Parsed *template.Template
	text   string
	// general is true for templates of ParseGeneral.
	general bool
	// limit is that of the text and the output.
	limit int
	meter meter
}

// Parse parses a template. functions extend the functions of the language, and take time in proportion to their
// arguments. A missing map key causes an error at evaluation.
func Parse(name, text string, functions map[string]func(a, b string) string) (*Template, error) {
	offered := maps.Clone(languageFunctions)
	for name, call := range functions {
		offered[name] = function{call: call, cost: linear}
	}
	t := &Template{text: text, limit: MaxTextBytes}
	return t.parse(template.New(name).Option("missingkey=error"), offered)
}

// ParseGeneral parses a template of a ClusterClass, which can use the functions of sprig. A missing map key evaluates to
// nothing. The data may be secret: errors of the evaluation quote only the template.
func ParseGeneral(name, text string) (*Template, error) {
	t := &Template{text: text, general: true, limit: MaxTextBytes}
	return t.parse(template.New(name), generalFunctions())
}

// ParseGeneralExact is ParseGeneral with functions that never take a whole number for a float64. It takes the long values of charts.
func ParseGeneralExact(name, text string) (*Template, error) {
	t := &Template{text: text, general: true, limit: maxValuesBytes}
	return t.parse(template.New(name), exactFunctions())
}

func (t *Template) parse(empty *template.Template, offered map[string]function) (*Template, error) {
	if len(t.text) > t.limit {
		return nil, limitError("it has %d bytes; the maximum is %d", len(t.text), t.limit)
	}
	// The parser is not metered, so the greater limit is only for plain text.
	if len(t.text) > MaxTextBytes && actionBytes(t.text) > MaxTextBytes {
		return nil, limitError("its expressions have more than %d bytes", MaxTextBytes)
	}
	// Wrapping hundreds of functions takes longer than most evaluations.
	used := template.FuncMap{}
	for word := range strings.FieldsFuncSeq(t.text, func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		if function, exists := offered[word]; exists && used[word] == nil {
			used[word] = t.charged(word, function)
		}
	}
	parsed, err := empty.Funcs(used).Parse(t.text)
	if err != nil {
		return nil, err
	}
	// These functions come after the parser, so that the text cannot call them.
	t.Parsed = parsed.Funcs(t.meter.insertedFunctions())
	inserter := &inserter{functions: used, methods: t.general, variables: 2 * strings.Count(t.text, ":=")}
	for _, defined := range parsed.Templates() {
		if defined.Tree != nil && defined.Root != nil {
			inserter.block(defined.Root, nodesPerCall)
		}
	}
	if inserter.err != nil {
		return nil, inserter.err
	}
	return t, nil
}

// actionPattern takes the braces in a string or a comment as a part of it.
var actionPattern = regexp.MustCompile(`(?s)\{\{(/\*.*?\*/|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|\x60[^\x60]*\x60|.)*?(\}\}|$)`)

func actionBytes(text string) int {
	return len(text) - len(actionPattern.ReplaceAllLiteralString(text, ""))
}

// Execute evaluates the template. The error is a *LimitError if the template exceeds a limit.
func (t *Template) Execute(data any) (string, error) { return t.ExecuteUntil(nil, data) }

// ExecuteUntil is Execute, and fails with ErrCanceled when cancel is closed. Functions can change maps in the data until
// it returns, so nothing else may use the data during that time.
func (t *Template) ExecuteUntil(cancel <-chan struct{}, data any) (string, error) {
	t.meter = meter{cancel: cancel}
	if t.Parsed.Tree == nil { // only comments and definitions
		return "", nil
	}
	defer t.meter.finish()
	out := limitedBuffer{limit: t.limit}
	err := t.Parsed.Execute(&out, data)
	var limit *LimitError
	switch {
	case err == nil:
		return out.String(), nil
	case errors.Is(err, ErrCanceled):
		return "", ErrCanceled
	case t.general:
		return "", t.withoutValues(err)
	case errors.As(err, &limit):
		return "", limit
	default:
		return "", errors.New(withoutInsertedCalls.Replace(err.Error()))
	}
}

// Work returns the cost of the last evaluation in steps, for callers that limit many evaluations together.
func (t *Template) Work() int { return t.meter.steps }

// limitedBuffer is a strings.Builder that refuses to grow beyond a limit.
type limitedBuffer struct {
	strings.Builder
	limit int
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.Len()+len(p) > b.limit {
		return 0, limitError("it writes more than %d bytes", b.limit)
	}
	return b.Builder.Write(p)
}
