// SPDX-License-Identifier: Apache-2.0

package main

import (
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func sourceOf(t *testing.T, declarations string) *source {
	t.Helper()
	s := &source{set: token.NewFileSet()}
	if err := s.add("internal/controllers/a/a.go", "package a\n"+declarations); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestDescriptions(t *testing.T) {
	for _, test := range []struct {
		page               func(*source) (string, error)
		code, line, failed string
	}{
		{page: namesPage, code: "// aLabel holds <b>.\nconst aLabel = `slipway.dev/uid`", line: "| `slipway.dev/uid` holds \\<b>. |", failed: "no code describes"},
		{page: namesPage, code: "// slipway.dev/a is an annotation.\nvar m = `set slipway.dev/a.`", failed: "slipway.dev/a needs a row"},
		{page: namesPage, code: "var url = `https://slipway.dev/a`"},
		{page: namesPage, code: "// Labels of a.\nconst (\naLabel = `slipway.dev/a`\n)", failed: "a.go:4:1: slipway.dev/a needs a comment"},
		{page: namesPage, code: "var m = `set slipway.dev/a=1`", failed: "slipway.dev/a needs a comment"},
		{page: namesPage, code: "const ACondition = `Ab`", failed: "condition Ab needs a comment"},
		{page: namesPage, code: "func f(a, reason string) (_ int, newReason string) { f(`No`, `Aa`); return 0, `Bb` }", line: "| controllers/a | `Aa`, `Bb` |"},
		{page: namesPage, code: "var a, b = T{Reason: `Aa`, Kind: `No`}, T{Reason: `Not` + b}", line: "| controllers/a | `Aa` |"},
		{page: metricsPage, code: "var m = p.New(p.CounterOpts{Name: `slipway_a`, Help: `A|b.`}, []string{`c`})", line: "| `slipway_a` | counter | `c` | A\\|b. |"},
		{page: metricsPage, code: "var m = e.Gauge[S]{Name: `slipway_a`, Help: `A.`, Labels: []string{`c`}}", line: "| `slipway_a` | gauge | `c` | A. |"},
		{page: metricsPage, code: "var m = []T{{`slipway_network_a`, `gauge`, `A.`, 1}}", line: "| `slipway_network_a` | gauge |  | A. |"},
		{page: metricsPage, code: "var m = p.New(p.CounterOpts{Name: `slipway_a`})", failed: "metric slipway_a needs"},
		{page: metricsPage, code: "var m = p.New(p.CounterOpts{Name: `slipway_a`, Help: `A.`}, labels)", failed: "metric slipway_a needs"},
	} {
		text, err := test.page(sourceOf(t, test.code))
		if (err != nil) != (test.failed != "") || err != nil && !strings.Contains(err.Error(), test.failed) {
			t.Errorf("%s\nerror: %v\nwant: %q", test.code, err, test.failed)
		}
		if !strings.Contains(text, test.line) {
			t.Errorf("%s\nthe page lacks %q:\n%s", test.code, test.line, text)
		}
	}
}

func TestStalePages(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "reference")
	before, after := pages{"a.md": "a", "b.md": "b", "kinds/c.md": "c"}, pages{"a.md": "a", "b.md": "changed", "d.md": "d"}
	if err := before.write(folder); err != nil {
		t.Fatal(err)
	}
	manual := filepath.Join(folder, "README.md")
	if err := os.WriteFile(manual, []byte("not generated"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := after.check(folder); err == nil || !strings.HasSuffix(err.Error(), ": b.md d.md kinds/c.md") {
		t.Errorf("stale pages: %v", err)
	}
	if err := after.write(folder); err != nil {
		t.Fatal(err)
	}
	if err := after.check(folder); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(manual); err != nil {
		t.Errorf("a page that is not generated was removed: %v", err)
	}
}

// TestLinks checks that each link has exactly one target; shared types depend on it.
func TestLinks(t *testing.T) {
	all, err := generate("../..")
	if err != nil {
		t.Fatal(err)
	}
	targets := map[string]int{"../../api": 1, "../concepts/losses.md#mistyped-settings": 1}
	for name, text := range all {
		targets[name]++
		for _, heading := range regexp.MustCompile(`(?m)^## (.*)`).FindAllStringSubmatch(text, -1) {
			targets[name+anchor(heading[1])]++
		}
	}
	for name, text := range all {
		for _, link := range regexp.MustCompile(`\]\(([\w./#-]+)\)`).FindAllStringSubmatch(text, -1) {
			target := path.Join(path.Dir(name), link[1])
			if strings.HasPrefix(link[1], "#") {
				target = name + link[1]
			}
			if targets[target] != 1 {
				t.Errorf("%s: the link %s has %d targets", name, link[1], targets[target])
			}
		}
	}
}
