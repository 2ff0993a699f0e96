// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"strings"
)

// JoinFirst joins the first items of a list for a message, and counts the others: "a, b and 2 more". Sentences
// are separated by "; ": "a; b; and 2 more".
func JoinFirst(items []string, limit int, separator string) string {
	if len(items) <= limit {
		return strings.Join(items, separator)
	}
	before := " "
	if separator == "; " {
		before = separator
	}
	return fmt.Sprintf("%s%sand %d more", strings.Join(items[:limit], separator), before, len(items)-limit)
}

// Pluralize returns a count with its noun: "1 Machine", "2 Machines".
func Pluralize(count int, one, many string) string {
	if count == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", count, many)
}
