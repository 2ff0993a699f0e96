// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
)

// goType matches the names of types in the errors of text/template.
const goType = `(?:[\w.*\[\]]| \{\})+`

var (
	templateLine     = regexp.MustCompile(`^template: [^:]*:(\d+)`)
	templatePosition = regexp.MustCompile(`^template: [^:]*:(\d+):(\d+): executing `)
	// templateMistake matches the part of each error of text/template that comes before any data.
	templateMistake = regexp.MustCompile(`>: (` + strings.Join([]string{
		`wrong type for value; expected ` + goType + `; got ` + goType,
		`invalid value; expected ` + goType,
		`wrong number of args for \w+: want (?:at least )?\d+ got \d+`,
		`can't evaluate field \w+ in type ` + goType,
		`nil pointer evaluating ` + goType,
		`\w+ is not a method but has arguments`,
		`can't give argument to non-function`,
		`expected (?:bool|string|integer|unsigned integer|float)`,
		`cannot assign nil to ` + goType,
		`nil is not a command`,
		`template "[^"]*" not defined`,
		`range can't iterate over`,
		`can't use`,
		`error calling \w+(?:: (?:index out of range|reflect: \w+ index out of range|index of untyped nil|index of nil pointer|len of nil pointer|value is nil|` +
			`(?:can't index item of|cannot index slice/array with|len of|value has) type ` + goType + `))?`,
	}, "|") + `)`)
	templateCompletions = map[string]string{
		"range can't iterate over": "range can't iterate over this value: it needs a list, an object or an integer",
		"can't use":                "range over an integer has only one variable",
	}
)

// TemplateMistake returns the kind of mistake in an error of text/template, without any data; empty for an unknown kind.
func TemplateMistake(err error) string {
	mistake := firstGroup(templateMistake, err.Error())
	return cmp.Or(templateCompletions[mistake], mistake)
}

// TemplatePosition returns where the execution of a template has failed. Columns begin at 0.
func TemplatePosition(err error) (line, column int, found bool) {
	position := templatePosition.FindStringSubmatch(err.Error())
	if position == nil {
		return 0, 0, false
	}
	line, _ = strconv.Atoi(position[1])
	column, _ = strconv.Atoi(position[2])
	return line, column, true
}

// TemplateLine returns the line of any error of text/template; empty for none.
func TemplateLine(err error) string { return firstGroup(templateLine, err.Error()) }
