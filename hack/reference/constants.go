// SPDX-License-Identifier: Apache-2.0

package main

import (
	"regexp"
	"slices"
	"strings"
)

// writeConstants lists constants below the comments of their blocks, which often name the objects that have them.
func (s *source) writeConstants(p *page, list []constant) {
	groups := []string{""}
	for _, c := range list {
		if !slices.Contains(groups, c.group) {
			groups = append(groups, c.group)
		}
	}
	for _, group := range groups {
		var items, bare []string
		for _, c := range list {
			switch {
			case c.group != group:
			case c.comment != "":
				items = append(items, "- "+code(c.value)+s.withValues(strings.TrimPrefix(prose(c.comment), c.identifier)))
			case !slices.ContainsFunc(list, func(other constant) bool { return other.group == group && mentions(other.comment, c) }):
				bare = append(bare, c.value)
			}
		}
		if len(bare) > 0 {
			items = slices.Insert(items, 0, "- "+codeList(bare))
		}
		if strings.Contains(group, " ") { // a single word repeats the heading
			p.block("%s", s.withValues(prose(group)))
		}
		if len(items) > 0 {
			p.block("%s", strings.Join(items, "\n"))
		}
	}
}

func mentions(comment string, c constant) bool {
	return slices.Contains(identifiers.FindAllString(comment, -1), c.identifier)
}

// identifiers matches the names of constants that comments refer to. Others, such as MachineSet, can be ordinary words.
var identifiers = regexp.MustCompile(`\b(\w+(Annotation|Label|Finalizer|Condition|Reason)|Provider[A-Z]\w+)\b`)

// withValues replaces the names of constants with their values, because readers see only the values in objects.
func (s *source) withValues(comment string) string {
	return identifiers.ReplaceAllStringFunc(comment, func(word string) string {
		if i := slices.IndexFunc(s.constants, func(c constant) bool { return c.identifier == word }); i >= 0 {
			return code(s.constants[i].value)
		}
		return word
	})
}
