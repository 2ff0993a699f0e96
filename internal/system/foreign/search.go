// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"slices"
	"strings"
)

// errorHas reports whether an error, which may be nil, has one of the parts in its text.
func errorHas(err error, parts ...string) bool { return err != nil && textHas(err.Error(), parts...) }

// errorHasFold is errorHas in any case. The parts are in lower case.
func errorHasFold(err error, parts ...string) bool {
	return err != nil && textHas(strings.ToLower(err.Error()), parts...)
}

func textHas(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// firstGroup returns the first group of the first match; empty without a match.
func firstGroup(pattern *regexp.Regexp, text string) string {
	if found := pattern.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}
