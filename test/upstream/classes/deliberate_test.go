// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"os"
	"strings"
	"testing"
)

// deliberate is a difference that Slipway has on purpose.
type deliberate struct {
	id string
	// explanation is a part of the sentence in docs/classes.md that explains it.
	explanation string
	matches     func(d difference) bool
}

var deliberateDifferences = []deliberate{
	{"pool-bootstrap", "get a new bootstrap configuration when it changes", func(d difference) bool {
		return d.aspect == aspectReplacement && d.role == "MachinePool" && d.upstream == "" && d.slipway == "bootstrap"
	}},
}

// explain returns the id of the deliberate difference that matches; empty if there is none.
func explain(d difference) string {
	for _, known := range deliberateDifferences {
		if known.matches(d) {
			return known.id
		}
	}
	return ""
}

func TestDeliberateDifferencesAreDocumented(t *testing.T) {
	text, err := os.ReadFile("../../../docs/classes.md")
	if err != nil {
		t.Fatal(err)
	}
	manual := strings.Join(strings.Fields(string(text)), " ")
	for _, known := range deliberateDifferences {
		if known.explanation == "" || !strings.Contains(manual, known.explanation) {
			t.Errorf("docs/classes.md does not explain the difference %q: it lacks %q", known.id, known.explanation)
		}
	}
}
