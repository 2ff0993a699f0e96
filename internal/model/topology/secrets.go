// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"regexp"
	"slices"
	"strings"
)

// secrets collects the texts that variables may have brought into the objects of a Cluster.
type secrets struct {
	texts map[string]bool
	// variables are the names of those whose schemas allow free text.
	variables map[string]bool
	// reads records for each template whether it can read one of them.
	reads map[string]bool
}

func newSecrets() *secrets {
	return &secrets{texts: map[string]bool{}, variables: map[string]bool{}, reads: map[string]bool{}}
}

func (s *secrets) addVariable(name string, value any) {
	s.variables[name] = true
	eachString(value, func(text string) { s.texts[text] = true })
}

var (
	// wholeData matches the dot or $ as an argument, through which a template can read any variable.
	wholeData = regexp.MustCompile(`[\s({=][.$][\s)|}]`)
	fieldName = regexp.MustCompile(`\.[\pL\pN_]+`)
)

// addComputed adds the texts in the result of a template, except for the template's own literals.
func (s *secrets) addComputed(template string, result any) {
	if s == nil || len(s.texts) == 0 {
		return
	}
	reads, known := s.reads[template]
	if !known {
		reads = wholeData.MatchString(template) || slices.ContainsFunc(fieldName.FindAllString(template, -1), func(field string) bool { return s.variables[field[1:]] })
		s.reads[template] = reads
	}
	if reads {
		eachString(result, func(text string) {
			if !s.texts[text] && !strings.Contains(template, text) {
				s.texts[text] = true
			}
		})
	}
}

// eachString calls a function with the strings in a JSON value.
func eachString(value any, visit func(string)) {
	switch value := value.(type) {
	case string:
		visit(value)
	case []any:
		for _, item := range value {
			eachString(item, visit)
		}
	case map[string]any:
		for _, child := range value {
			eachString(child, visit)
		}
	}
}
