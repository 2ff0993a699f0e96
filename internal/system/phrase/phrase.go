// SPDX-License-Identifier: Apache-2.0

// Package phrase formats parts of messages.
package phrase

import (
	"fmt"
	"strings"
	"time"
)

// OneLine replaces all white space by single spaces.
func OneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func FirstLine(line string) string {
	for i, r := range line {
		if r == '\n' {
			return line[:i] + " ..."
		}
	}
	return line
}

// Plural returns a count with its noun: "1 Machine", "2 Machines".
func Plural(count int, noun string) string {
	if count == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", count, noun)
}

// Duration formats a duration with tenths of a second: 1.2s, 1m01s.
func Duration(d time.Duration) string {
	if d < 0 {
		d = 0
	}
	if d < time.Minute {
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	d = d.Round(time.Second)
	return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
}
