// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// ErrCanceled reports that the caller no longer needs the result.
var ErrCanceled = errors.New("the evaluation was canceled")

// LimitError reports that a template exceeds a limit.
type LimitError struct{ Problem string }

func (e *LimitError) Error() string { return e.Problem }

func limitError(format string, values ...any) error {
	return &LimitError{fmt.Sprintf(format, values...)}
}

// harmless is an error that contains no data.
type harmless string

func (e harmless) Error() string { return string(e) }

// failure is the text that a template passes to fail.
type failure string

func (e failure) Error() string { return string(e) }

// functionError is the error of a function. It contains no data.
type functionError struct {
	name    string
	problem error
}

func (e *functionError) Error() string { return e.problem.Error() }
func (e *functionError) Unwrap() error { return e.problem }

// describe replaces the error of a function by one that contains no data.
func (t *Template) describe(err error, f function, arguments []any) error {
	var (
		known  harmless
		limit  *LimitError
		failed failure
		fault  runtime.Error
	)
	switch {
	case errors.As(err, &known), errors.As(err, &limit), errors.Is(err, ErrCanceled):
		return err
	case errors.As(err, &failed):
		if text := string(failed); strings.Contains(t.text, strconv.Quote(text)) || strings.Contains(t.text, "`"+text+"`") {
			return harmless(text)
		}
		return harmless("its computed message is not shown, because it can contain secrets")
	case errors.As(err, &fault) && foreign.DividedByZero(fault):
		return harmless("division by zero")
	case errors.As(err, &fault) && foreign.OutOfRange(fault):
		return harmless("a position or size is out of range")
	case f.problem != "":
		return harmless(f.problem)
	}
	types := make([]string, min(len(arguments), 8))
	for i := range types {
		types[i] = typeName(arguments[i])
	}
	return harmless("it cannot use these arguments, of the types " + strings.Join(types, ", "))
}

func typeName(value any) string {
	switch value.(type) {
	case nil:
		return "no value"
	case map[string]any:
		return "object"
	case []any:
		return "list"
	default:
		return fmt.Sprintf("%T", value)
	}
}

// withoutValues returns an error of text/template as a position, the action there, and the kind of mistake.
func (t *Template) withoutValues(err error) error {
	var (
		problem  error = harmless("it cannot be evaluated with these values")
		function *functionError
		limit    *LimitError
	)
	switch mistake := foreign.TemplateMistake(err); {
	case errors.As(err, &function):
		problem = fmt.Errorf("%s: %w", function.name, function.problem)
	case errors.As(err, &limit):
		problem = limit
	case mistake != "":
		problem = harmless(mistake)
	}
	line, column, found := foreign.TemplatePosition(err)
	if !found {
		return problem
	}
	return fmt.Errorf("line %d, column %d, in %s: %w", line, column+1, t.actionAt(line, column), problem)
}

// actionAt returns the text from {{ to }} around a position, or before it.
func (t *Template) actionAt(line, column int) string {
	const most = 120
	lines := strings.SplitAfterN(t.text, "\n", line)
	at := min(len(t.text)-len(lines[len(lines)-1])+column, len(t.text))
	text := t.text[max(strings.LastIndex(t.text[:at], "{{"), 0):]
	if end := strings.Index(text, "}}"); end >= 0 {
		text = text[:end+len("}}")]
	}
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > most {
		return strings.ToValidUTF8(text[:most], "") + " ..."
	}
	return text
}
