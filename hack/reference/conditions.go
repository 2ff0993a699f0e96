// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

var camelCase = regexp.MustCompile(`^[A-Z][A-Za-z0-9]+$`)

// words returns the constants with a CamelCase value whose names end in a suffix. Constants with a type are values of other fields.
func (s *source) words(suffix string) []constant {
	return slices.DeleteFunc(slices.Clone(s.constants), func(c constant) bool {
		return !strings.HasSuffix(c.identifier, suffix) || !camelCase.MatchString(c.value) || c.spec.Type != nil
	})
}

func (s *source) writeConditions(p *page) error {
	types := s.words("Condition")
	var err error
	for _, c := range types {
		if c.comment == "" && c.group == "" {
			err = errors.Join(err, fmt.Errorf("%s: condition %s needs a comment", s.set.Position(c.spec.Pos()), c.value))
		}
	}
	p.block("## Condition types")
	s.writeByFolder(p, types)
	return err
}

// writeByFolder has one heading for each API group, because comments such as "Reasons of the conditions" depend on their package.
func (s *source) writeByFolder(p *page, list []constant) {
	byTitle := map[string][]constant{}
	for _, c := range list {
		title := "Controllers"
		if folder, inAPI := strings.CutPrefix(s.fileOf(c.spec), "api/"); inAPI {
			title = "API group " + path.Dir(path.Dir(folder))
		} else {
			c.group = "" // it explains the code
		}
		byTitle[title] = append(byTitle[title], c)
	}
	for _, title := range slices.Sorted(maps.Keys(byTitle)) {
		p.block("### %s", title)
		s.writeConstants(p, byTitle[title])
	}
}

func (s *source) writeReasons(p *page) {
	declared := slices.DeleteFunc(s.words("Reason"), func(c constant) bool { return c.comment == "" && !strings.HasPrefix(s.fileOf(c.spec), "api/") })
	p.block("## Reasons")
	p.block("A reason is a stable word for scripts and alerts. The message beside it explains the case, and `slipway why` shows it.")
	s.writeByFolder(p, declared)
	p.block("### Further reasons")
	p.block("Controllers report these in conditions, events, logs and `slipway_plans_total`. Conditions that mirror another object also show its reasons.")
	p.table("Source", "Reasons")
	found := findReasons(s)
	for _, folder := range slices.Sorted(maps.Keys(found)) {
		further := slices.DeleteFunc(slices.Sorted(maps.Keys(found[folder])), func(reason string) bool {
			return slices.ContainsFunc(declared, func(c constant) bool { return c.value == reason })
		})
		if len(further) > 0 {
			p.row(strings.TrimPrefix(folder, "internal/"), codeList(further))
		}
	}
}
