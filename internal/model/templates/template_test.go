// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"errors"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/cputime"
)

var testFunctions = map[string]func(a, b string) string{"JoinHostPort": net.JoinHostPort}

func render(text string, data any) (string, error) {
	t, err := Parse("test", text, testFunctions)
	if err != nil {
		return "", err
	}
	return t.Execute(data)
}

func TestExecute(t *testing.T) {
	data := map[string]any{"servers": map[string]string{"a": "10.0.0.1", "b": "fd00::1"}}
	for text, want := range map[string]string{
		"":                  "",
		"{{/* nothing */}}": "",
		"plain":             "plain",
		`{{ range $name, $at := .servers }}{{ $name }}={{ JoinHostPort $at "6443" }} {{ else }}none{{ end }}`: "a=10.0.0.1:6443 b=[fd00::1]:6443 ",
		`{{ range $i, $s := .servers }}{{ if eq $i "b" }}{{ break }}{{ end }}{{ $i }}{{ end }}`:               "a",
		`{{ define "x" }}<{{ . }}>{{ end }}{{ range .servers }}{{ template "x" . }}{{ end }}`:                 "<10.0.0.1><fd00::1>",
		`{{ range 3 }}{{ . }}{{ end }}`:                                                          "012",
		`{{ printf "%-6s|%05d|%.2s|%q|%x|%v%%" "ab" 7 "xyz" "q" "A" true }}`:                     `ab    |00007|xy|"q"|41|true%`,
		`{{ with .servers }}{{ len . }}{{ end }} {{ index .servers "a" }} {{ slice "abc" 0 2 }}`: "2 10.0.0.1 ab",
		`{{ html "<" }}{{ js "'" }}{{ urlquery "a b" }}{{ print 1 2 }}{{ println "x" }}`:         "&lt;\\'a+b1 2x\n",
		`{{ printf "%t %c %X %#x %.1f %+d" true 65 255 255 2.25 3 }}`:                            "true A FF 0xff 2.2 +3",
	} {
		if got, err := render(text, data); err != nil || got != want {
			t.Errorf("%s: %q (%v), want %q", text, got, err, want)
		}
	}
	if _, err := render("{{ .nothing }}", data); err == nil {
		t.Error("a missing key causes no error")
	}
}

// expensiveTemplates would take a day or all memory without limits.
var expensiveTemplates = map[string]string{
	"a long loop":                   `{{ range 2000000000 }}{{ end }}`,
	"loops in loops":                strings.Repeat(`{{ range 100 }}`, 10) + strings.Repeat(`{{ end }}`, 10),
	"a wide loop":                   `{{ range 99999 }}` + strings.Repeat(`{{ eq 1 2 }}`, 5000) + `{{ end }}`,
	"recursion":                     `{{ define "a" }}{{ template "a" }}{{ end }}{{ template "a" }}`,
	"recursive templates":           `{{ define "a" }}x{{ end }}{{ define "b" }}` + strings.Repeat(`{{ template "a" }}`, 1000) + `{{ end }}{{ define "c" }}` + strings.Repeat(`{{ template "b" }}`, 1000) + `{{ end }}` + strings.Repeat(`{{ template "c" }}`, 100),
	"reset of the step counter":     `{{ range 2000000000 }}{{ evaluationBlock -1000 0 }}{{ end }}`,
	"a width":                       `{{ printf "%999999d" 1 }}`,
	"width as argument":             `{{ printf "%*d" 999999999 1 }}`,
	"many widths":                   `{{ printf "` + strings.Repeat("%999d", 5000) + `"` + strings.Repeat(" 1", 5000) + ` }}`,
	"repeated argument":             `{{ printf "` + strings.Repeat("%[1]s", 10000) + `" "` + strings.Repeat("x", 9000) + `" }}`,
	"doubling":                      `{{ $x := "xxxxxxxxxxxxxxxx" }}{{ range 60 }}{{ $x = print $x $x }}{{ end }}`,
	"doubling with other functions": `{{ $x := "xxxxxxxxxxxxxxxx" }}{{ range 60 }}{{ $x = JoinHostPort $x $x }}{{ end }}`,
	"much output":                   `{{ range 90000 }}xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx{{ end }}`,
	"much escaped":                  `{{ $x := "` + strings.Repeat("<", 10000) + `" }}{{ range 90000 }}{{ $y := html $x }}{{ end }}`,
	"nested parentheses":            `{{ ` + strings.Repeat("(", 30000) + `1` + strings.Repeat(")", 30000) + ` }}`,
	"unclosed parentheses":          strings.Repeat("{{ if 1 }}", 6000),
	"too long":                      strings.Repeat("x", MaxTextBytes+1),
}

// TestExpensiveTemplates checks that templates above a limit fail fast and use little memory until then.
func TestExpensiveTemplates(t *testing.T) {
	for name, text := range expensiveTemplates {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			var err error
			took := cputime.Of(func() { _, err = render(text, nil) })
			runtime.ReadMemStats(&after)
			if err == nil {
				t.Error("accepted, want an error")
			}
			if used := after.TotalAlloc - before.TotalAlloc; used > 64<<20 || took > 5*time.Second {
				t.Errorf("took %s and %d MiB (%.200v)", took, used>>20, err)
			}
			t.Logf("%s, %.100v", took, err)
		})
	}
	var bound *LimitError
	if _, err := render(expensiveTemplates["a long loop"], nil); !errors.As(err, &bound) || strings.Contains(err.Error(), blockFunction) {
		t.Errorf("error = %v, want a readable LimitError", err)
	}
}

// FuzzExecute checks that each text ends soon, with limited output.
func FuzzExecute(f *testing.F) {
	for _, text := range expensiveTemplates {
		if len(text) < 2000 {
			f.Add(text)
		}
	}
	f.Add(`{{ range $name, $at := .servers }}server {{ $name }} {{ JoinHostPort $at "6443" }}{{ end }}`)
	f.Add(`{{ define "x" }}{{ . }}{{ end }}{{ with .servers }}{{ template "x" .a }}{{ else }}{{ end }}{{ if and true (not false) }}{{ end }}`)
	f.Fuzz(func(t *testing.T, text string) {
		var out string
		var err error
		if took := cputime.Of(func() { out, err = render(text, map[string]any{"servers": map[string]string{"a": "10.0.0.1"}}) }); took > 5*time.Second {
			t.Errorf("took %s", took)
		}
		if len(out) > MaxTextBytes || err != nil && out != "" {
			t.Errorf("%d bytes, %v", len(out), err)
		}
	})
}

func TestLongValuesOfCharts(t *testing.T) {
	plain := strings.Repeat("# it's a comment\n", 12_000)
	parsed, err := ParseGeneralExact("values", "a: {{ . }}\n"+plain+"b: {{ . }}")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := parsed.Execute("x"); got != "a: x\n"+plain+"b: x" {
		t.Errorf("got %d bytes: %v", len(got), err)
	}
	for _, text := range []string{strings.Repeat(plain, 3), `{{ print "}}"` + strings.Repeat(" 1", 40_000) + "}}"} {
		if _, err := ParseGeneralExact("values", text); err == nil {
			t.Errorf("%.20q is accepted", text)
		}
	}
}
