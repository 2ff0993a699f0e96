// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// catalog contains the newest version of each package.
type catalog struct {
	architecture string
	packages     map[string]*Package
	providers    map[string][]provider // by the provided name
}

type provider struct {
	of      *Package
	version string // of the provided name; can be empty
}

// newCatalog keeps the first of equal versions, so that the release precedes the suites of updates.
func newCatalog(packages []*Package, architecture string) catalog {
	c := catalog{architecture: architecture, packages: make(map[string]*Package, len(packages)), providers: map[string][]provider{}}
	for _, p := range packages {
		if known := c.packages[p.Name]; known == nil || compareVersions(p.Version, known.Version) > 0 {
			c.packages[p.Name] = p
		}
	}
	for _, p := range c.packages {
		for _, r := range slices.Concat(parseRelations(p.provides, architecture)...) {
			c.providers[r.name] = append(c.providers[r.name], provider{p, r.version})
		}
	}
	return c
}

// Essential returns the names of the packages that every Debian system has.
func (c catalog) Essential() []string {
	var names []string
	for name, p := range c.packages {
		if p.essential || p.priority == "required" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// DropDependency makes Resolve ignore one entry of a package's field Depends, which must have no version and no alternative.
func (c catalog) DropDependency(of, on string) {
	if p := c.packages[of]; p != nil {
		p.depends = strings.Join(slices.DeleteFunc(strings.Split(p.depends, ","), func(entry string) bool { return strings.TrimSpace(entry) == on }), ",")
	}
}

var priorities = []string{"extra", "optional", "standard", "important", "required"}

// matching returns the packages that satisfy a relation, the best first: the package of that name, then
// providers by priority.
func (c catalog) matching(r relation) []*Package {
	var found []*Package
	for _, p := range c.providers[r.name] {
		if r.allows(p.version) {
			found = append(found, p.of)
		}
	}
	slices.SortFunc(found, func(a, b *Package) int {
		return cmp.Or(slices.Index(priorities, b.priority)-slices.Index(priorities, a.priority), cmp.Compare(a.Name, b.Name))
	})
	if p := c.packages[r.name]; p != nil && r.allows(p.Version) {
		return slices.Insert(found, 0, p)
	}
	return found
}

// need is a dependency of a selected package.
type need struct {
	of           *Package
	alternatives []relation
	candidates   []*Package
}

// Resolve returns the named packages and their dependencies, without recommendations, sorted by name. It takes the
// first alternative unless the result already contains another one, and never takes a choice back.
func (c catalog) Resolve(names []string) ([]Package, error) {
	selected := map[*Package]bool{}
	var forced, choices []need
	add := func(p *Package) {
		selected[p] = true
		for _, group := range parseRelations(p.preDepends+","+p.depends, c.architecture) {
			n := need{of: p, alternatives: group}
			for _, r := range group {
				n.candidates = append(n.candidates, c.matching(r)...)
			}
			if len(n.candidates) > 1 {
				choices = append(choices, n)
			} else {
				forced = append(forced, n)
			}
		}
	}
	for _, name := range names {
		if c.packages[name] == nil {
			return nil, fmt.Errorf("the mirror has no package %s for %s", name, c.architecture)
		}
		add(c.packages[name])
	}
	// Choices come last, because a package that is needed anyway can satisfy them.
	for len(forced)+len(choices) > 0 {
		var n need
		if len(forced) > 0 {
			n, forced = forced[0], forced[1:]
		} else {
			n, choices = choices[0], choices[1:]
		}
		if len(n.candidates) == 0 {
			return nil, n.unsatisfied()
		}
		if !slices.ContainsFunc(n.candidates, func(p *Package) bool { return selected[p] }) {
			add(n.candidates[0])
		}
	}
	var result []Package
	for _, p := range slices.SortedFunc(maps.Keys(selected), func(a, b *Package) int { return cmp.Compare(a.Name, b.Name) }) {
		if err := c.checkConflicts(p, selected); err != nil {
			return nil, err
		}
		result = append(result, *p)
	}
	return result, nil
}

func (n need) unsatisfied() error {
	var names []string
	for _, r := range n.alternatives {
		names = append(names, r.String())
	}
	return fmt.Errorf("%s %s needs %s, which the mirror does not have", n.of.Name, n.of.Version, strings.Join(names, " or "))
}

func (c catalog) checkConflicts(p *Package, selected map[*Package]bool) error {
	for _, r := range slices.Concat(parseRelations(p.conflicts+","+p.breaks, c.architecture)...) {
		for _, other := range c.matching(r) {
			if selected[other] && other != p {
				return fmt.Errorf("%s %s conflicts with %s %s", p.Name, p.Version, other.Name, other.Version)
			}
		}
	}
	return nil
}
