// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// qualified matches a name below slipway.dev, or a prefix with a subdomain, also inside a message. It does not match URLs.
var qualified = regexp.MustCompile(`(?:^|[^/\w.-])((?:[a-z0-9-]+\.)*slipway\.dev/[\w.-]*\w|(?:[a-z0-9-]+\.)+slipway\.dev/)`)

// sections are the headings for names. A name is in the first one whose word is in its declaration or, without one, in its comment.
var sections = []struct{ title, word string }{
	{"Annotations", "annotation"}, {"Labels", "label"}, {"Finalizers", "finalizer"}, {"Types of Secrets", "secrettype"}, {"Other names", ""},
}

func namesPage(s *source) (string, error) {
	names, err := findNames(s)
	var p page
	p.block("# Labels, annotations, conditions and reasons")
	p.block("The labels, annotations and other names on this page are below `slipway.dev/`. The names of Cluster API are in [api/](../../api).")
	for _, section := range sections {
		if in := slices.DeleteFunc(slices.Clone(names), func(name constant) bool { return sectionOf(name) != section.title }); len(in) > 0 {
			p.block("## %s", section.title)
			if table := tables[section.title]; table != nil {
				err = errors.Join(err, s.writeKeys(&p, table, in))
			} else {
				s.writeConstants(&p, in)
			}
		}
	}
	err = errors.Join(err, s.writeConditions(&p))
	s.writeReasons(&p)
	return p.String(), err
}

var tables = map[string][]keys.Key{"Annotations": keys.Annotations, "Labels": keys.Labels}

var roles = map[keys.Role]string{
	keys.Setting: "**Settings** belong in manifests. One that Slipway does not understand [removes nothing](../concepts/losses.md#mistyped-settings).",
	keys.Request: "**Requests** ask for something once, so keep them out of manifests.",
	keys.Record:  "**Records** are written by Slipway.",
}

// writeKeys joins the rows of a table with the comments of their constants, and fails for one without the other.
func (s *source) writeKeys(p *page, table []keys.Key, names []constant) (err error) {
	comments := map[string]string{}
	for _, c := range names {
		if !slices.ContainsFunc(table, func(key keys.Key) bool { return key.Name == c.value }) {
			err = errors.Join(err, fmt.Errorf("%s needs a row in internal/model/objects/keys/table.go", c.value))
		}
		if text := s.withValues(strings.TrimPrefix(prose(c.comment), c.identifier)); len(text) > len(comments[c.value]) {
			comments[c.value] = text
		}
	}
	for i, key := range table {
		if i == 0 || key.Role != table[i-1].Role {
			p.block("%s", roles[key.Role])
			p.table("Name and meaning", "Object", "Value")
		}
		if comments[key.Name] == "" {
			err = errors.Join(err, fmt.Errorf("no code describes %s of internal/model/objects/keys/table.go", key.Name))
		}
		p.row(code(key.Name)+comments[key.Name], key.On, key.Type.Text)
	}
	return err
}

func sectionOf(name constant) string {
	text := name.identifier
	if name.spec == nil {
		text = name.comment
	} else {
		text += " " + lastName(name.spec.Type)
	}
	for _, section := range sections {
		if strings.Contains(strings.ToLower(text), section.word) {
			return section.title
		}
	}
	return ""
}

// findNames returns the names with their comments. A name that has no constant is described by a comment that starts with it.
func findNames(s *source) ([]constant, error) {
	var names []constant
	var err error
	described := map[string]bool{}
	for _, c := range s.constants {
		// The agents are modules of their own, and repeat the constants that they share.
		if !isName(c.value) || slices.ContainsFunc(names, func(other constant) bool { return other.value == c.value && other.comment == c.comment }) {
			continue
		}
		names, described[c.value] = append(names, c), true
		if c.comment == "" {
			err = errors.Join(err, fmt.Errorf("%s: %s needs a comment that starts with %s", s.set.Position(c.spec.Pos()), c.value, c.identifier))
		}
	}
	for _, file := range s.files {
		for _, comment := range file.Comments {
			if first, _, _ := strings.Cut(comment.Text(), " "); isName(first) {
				names, described[first] = append(names, constant{identifier: first, value: first, comment: comment.Text()}), true
			}
		}
	}
	for _, file := range s.files {
		for node := range ast.Preorder(file) {
			for _, match := range qualified.FindAllStringSubmatch(literal(node), -1) {
				if !described[match[1]] {
					err = errors.Join(err, fmt.Errorf("%s: %s needs a comment that starts with this name", s.set.Position(node.Pos()), match[1]))
				}
			}
		}
	}
	slices.SortStableFunc(names, func(a, b constant) int { return strings.Compare(a.value, b.value) })
	return names, err
}

func isName(text string) bool {
	match := qualified.FindStringSubmatch(text)
	return match != nil && match[1] == text
}
