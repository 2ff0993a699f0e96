// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

const (
	costsFile = "testdata/costs.txt"
	// A cost may be this many percent above or below its committed number. A number that stays too high would hide the next increase.
	percentAbove, percentBelow = 5, 10

	howToRaise = `avoid the increase, or raise the number with "make guard UPDATE=1"; the commit must explain why it is needed`
	howToLower = `lower the number with "make guard UPDATE=1"`
)

// checkCost compares a cost with its line in costsFile. -update leaves a number within the tolerance as it is, so that small
// increases add up until they fail.
func checkCost(t *testing.T, name string, counted int64) {
	t.Helper()
	text, err := os.ReadFile(costsFile)
	if err != nil {
		t.Fatal(err)
	}
	line := regexp.MustCompile(`(?m)^ *(\d+) ` + regexp.QuoteMeta(name) + `$`).FindStringSubmatch(string(text))
	if line == nil {
		t.Fatalf("%s has no line for %q", costsFile, name)
	}
	committed, err := strconv.ParseInt(line[1], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	result := fmt.Sprintf("%s: %d, %+.1f %% against %d in %s", name, counted, 100*float64(counted-committed)/float64(committed), committed, costsFile)
	switch advice := costAdvice(committed, counted); {
	case counted == 0:
		t.Errorf("%s: nothing was counted", name)
	case advice == "":
		t.Log(result)
	case *updateGoldens:
		t.Log(result + "; updated")
		if err := os.WriteFile(costsFile, []byte(strings.Replace(string(text), line[0], fmt.Sprintf("%9d %s", counted, name), 1)), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s: %s", result, advice)
	}
}

// costAdvice returns the advice for a cost outside the tolerance; empty for one within it.
func costAdvice(committed, counted int64) string {
	switch {
	case counted*100 > committed*(100+percentAbove):
		return howToRaise
	case counted*100 < committed*(100-percentBelow):
		return howToLower
	default:
		return ""
	}
}

func TestCostTolerance(t *testing.T) {
	for counted, want := range map[int64]string{899: howToLower, 900: "", 1050: "", 1051: howToRaise} {
		if got := costAdvice(1000, counted); got != want {
			t.Errorf("%d against 1000: %q, want %q", counted, got, want)
		}
	}
}
