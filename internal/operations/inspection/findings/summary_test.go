// SPDX-License-Identifier: Apache-2.0

package findings

import (
	"strings"
	"testing"
)

func TestShortenKeepsTheCause(t *testing.T) {
	const operation, cause = "Rolling out 1 not up-to-date replica", " is blocked: Machine a: the update in place failed"
	short := operation + " (Machine a: spec has changed)" + cause
	for text, want := range map[string]string{
		short: short,
		operation + " (Machine a: " + strings.Repeat("spec has changed, ", 20) + "more)" + cause: operation + cause,
	} {
		if got := shorten(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
