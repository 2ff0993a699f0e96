// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
)

// On a terminal, lines fit the width and no message is lost.
func TestTreeFitsTheTerminal(t *testing.T) {
	forEachRecordedTree(t, func(t *testing.T, name string, tree clustertree.Tree, now time.Time) {
		var output strings.Builder
		for _, width := range []int{80, 100, 120} {
			for _, options := range []outline.Options{{Grouping: true}, {MachineSets: true, Conditions: []string{"all"}}} {
				var out strings.Builder
				if err := writeTree(&out, outline.New(tree, options), now, width); err != nil {
					t.Fatal(err)
				}
				for line := range strings.Lines(out.String()) {
					if length := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); length > width {
						t.Errorf("%d characters instead of %d: %s", length, width, line)
					}
				}
				if options.Grouping && width != 120 {
					fmt.Fprintf(&output, "%d columns:\n%s\n", width, out.String())
				}
			}
		}
		checkGolden(t, "tree/"+name+"-terminal.txt", output.String())
	})
}

func TestShortenMiddle(t *testing.T) {
	for name, want := range map[string]string{"short": "short", "Machine/demo-workers-x7k2p-4zq8d": "Machine/d…k2p-4zq8d"} {
		if got := shortenMiddle(name, 19); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
