// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"errors"
	"fmt"
	"strings"
	"text/template"
)

const (
	// MaxTextBytes limits a template, its output, and each string that it builds.
	MaxTextBytes = 64 << 10
	// maxStringWorkBytes limits the input and output of all string functions in one evaluation.
	maxStringWorkBytes = 16 * MaxTextBytes
	// maxSteps limits the nodes that one evaluation visits. A configuration of a thousand lines needs a few
	// thousand.
	maxSteps = 100_000
)

// LimitError reports that a template exceeds a limit.
type LimitError struct{ Problem string }

func (e *LimitError) Error() string { return e.Problem }

func limitError(format string, values ...any) error {
	return &LimitError{fmt.Sprintf(format, values...)}
}

// Template is a parsed template. It is not safe for concurrent use.
type Template struct {
	// Parsed is the template as the user wrote it, for callers that restrict the language further.
	Parsed *template.Template
	usage  usage
}

// usage counts the steps and bytes of the current evaluation.
type usage struct{ steps, stringBytes int }

// Parse parses a template. functions extend the functions of the language. A missing map key causes an error at
// evaluation.
func Parse(name, text string, functions map[string]func(a, b string) string) (*Template, error) {
	return newTemplate(name, text, "missingkey=error", func(t *Template) template.FuncMap { return t.functions(functions) })
}

func newTemplate(name, text, option string, functions func(*Template) template.FuncMap) (*Template, error) {
	if len(text) > MaxTextBytes {
		return nil, limitError("it has %d bytes; the maximum is %d", len(text), MaxTextBytes)
	}
	t := &Template{}
	parsed, err := template.New(name).Option(option).Funcs(functions(t)).Parse(text)
	if err != nil {
		return nil, err
	}
	t.Parsed = parsed
	for _, defined := range parsed.Templates() {
		if defined.Tree != nil && defined.Root != nil {
			insertStepCounter(defined.Root, stepsPerCall)
		}
	}
	return t, nil
}

// Execute evaluates the template. It returns a *LimitError if the template exceeds a limit.
func (t *Template) Execute(data any) (string, error) {
	if t.Parsed.Tree == nil { // only comments and definitions
		return "", nil
	}
	t.usage = usage{}
	var out limitedBuffer
	if err := t.Parsed.Execute(&out, data); err != nil {
		if limit := (*LimitError)(nil); errors.As(err, &limit) {
			return "", limit
		}
		return "", err
	}
	return out.String(), nil
}

// Work returns the cost of the last evaluation in steps, for callers that limit many evaluations together.
func (t *Template) Work() int {
	return t.usage.steps + t.usage.stringBytes/(maxStringWorkBytes/maxSteps)
}

// limitedBuffer is a strings.Builder that refuses to grow beyond MaxTextBytes.
type limitedBuffer struct{ strings.Builder }

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.Len()+len(p) > MaxTextBytes {
		return 0, limitError("it writes more than %d bytes", MaxTextBytes)
	}
	return b.Builder.Write(p)
}
