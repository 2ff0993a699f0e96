// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"strings"
)

// relation names a package, and optionally some of its versions: "libc6 (>= 2.34)".
type relation struct{ name, operator, version string }

// parseRelations reads a field such as Depends: groups that commas separate, of alternatives that bars separate.
func parseRelations(text, architecture string) [][]relation {
	var groups [][]relation
	for group := range strings.SplitSeq(text, ",") {
		var alternatives []relation
		for alternative := range strings.SplitSeq(group, "|") {
			name, condition, _ := strings.Cut(strings.Join(strings.Fields(alternative), ""), "(")
			// With another architecture, the name matches no package.
			if plain, qualifier, _ := strings.Cut(name, ":"); qualifier == "any" || qualifier == architecture {
				name = plain
			}
			version := strings.TrimLeft(condition, "<=>")
			if name != "" {
				alternatives = append(alternatives, relation{name, condition[:len(condition)-len(version)], strings.TrimSuffix(version, ")")})
			}
		}
		if len(alternatives) > 0 {
			groups = append(groups, alternatives)
		}
	}
	return groups
}

// allows reports whether a version satisfies the relation. A package can provide a name without a version.
func (r relation) allows(version string) bool {
	if r.version == "" || version == "" {
		return r.version == ""
	}
	order := compareVersions(version, r.version)
	switch r.operator {
	case "<<":
		return order < 0
	case "<=", "<":
		return order <= 0
	case ">=", ">":
		return order >= 0
	case ">>":
		return order > 0
	}
	return order == 0
}

func (r relation) String() string {
	if r.version == "" {
		return r.name
	}
	return r.name + " (" + r.operator + " " + r.version + ")"
}
