// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"cmp"
	"strings"
)

// compareVersions orders versions of the form [EPOCH:]UPSTREAM[-REVISION] as deb-version(7) describes.
func compareVersions(a, b string) int {
	x, y := splitVersion(a), splitVersion(b)
	return cmp.Or(compareParts(x[0], y[0]), compareParts(x[1], y[1]), compareParts(x[2], y[2]))
}

func splitVersion(version string) [3]string {
	epoch, rest, found := strings.Cut(version, ":")
	if !found {
		epoch, rest = "", version
	}
	if i := strings.LastIndex(rest, "-"); i >= 0 {
		return [3]string{epoch, rest[:i], rest[i+1:]}
	}
	return [3]string{epoch, rest, ""}
}

// compareParts compares text and numbers in turn. Numbers can have any length.
func compareParts(a, b string) int {
	for a != "" || b != "" {
		for rank(a) != 0 || rank(b) != 0 {
			if order := cmp.Compare(rank(a), rank(b)); order != 0 {
				return order
			}
			a, b = a[1:], b[1:]
		}
		var x, y string
		x, a = cutNumber(a)
		y, b = cutNumber(b)
		if order := cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)); order != 0 {
			return order
		}
	}
	return 0
}

// rank orders the first characters of texts: a tilde, the end or a digit, letters, all others.
func rank(text string) int {
	switch {
	case text == "" || '0' <= text[0] && text[0] <= '9':
		return 0
	case text[0] == '~':
		return -1
	case 'a' <= text[0] && text[0] <= 'z' || 'A' <= text[0] && text[0] <= 'Z':
		return int(text[0])
	}
	return 256 + int(text[0])
}

// cutNumber returns the digits at the start of a text, without leading zeros.
func cutNumber(text string) (number, rest string) {
	rest = strings.TrimLeft(text, "0123456789")
	return strings.TrimLeft(text[:len(text)-len(rest)], "0"), rest
}
