// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"text/template"
	"time"

	"github.com/Masterminds/sprig/v3"

	"github.com/slipway-project/slipway/test/cputime"
)

func renderGeneral(text string, data any) (string, error) {
	t, err := ParseGeneral("test", text)
	if err != nil {
		return "", err
	}
	return t.Execute(data)
}

func sampleData() map[string]any {
	return map[string]any{
		"n": int64(40), "million": int64(1_000_000), "half": 0.5, "big": int64(1<<53 + 1), "text": "a-b c", "null": nil,
		"ports": []any{int64(80), int64(443)}, "object": map[string]any{"a": map[string]any{"b": "c"}, "CNI": map[string]any{"Name": "x"}},
	}
}

// cost returns the time and the allocated bytes of a function.
func cost(run func()) (time.Duration, uint64) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	took := cputime.Of(run)
	runtime.ReadMemStats(&after)
	return took, after.TotalAlloc - before.TotalAlloc
}

// The inserted calls and the replaced functions change no result.
func TestSameAsUnlimited(t *testing.T) {
	for _, text := range []string{
		`{{ .nothing }} {{ .null }} {{ .nothing.deeper }} {{ .Nothing.Deeper }} {{ .object }} {{ .object.CNI.Name }} {{ $.object.CNI }}`,
		`{{ range $k, $v := .object }}{{ $k }}{{ $v }}{{ else }}-{{ end }}{{ range .nothing }}{{ else }}none{{ end }}{{ range .n }}.{{ end }}`,
		`{{ $i := 0 }}{{ range $i = .ports }}{{ if eq . 80 }}{{ continue }}{{ end }}{{ . }}{{ break }}{{ end }}{{ $i }}`,
		`{{ define "x" }}{{ if . }}{{ range list 1 }}{{ template "x" rest $ }}{{ end }}{{ first . }}{{ end }}{{ end }}{{ template "x" .ports }}`,
		`{{ index .object "a" "b" }} {{ "a" | index .object }} {{ index .ports (sub .n 39) }} {{ index .text 0 | eq 97 }} {{ index .object .text }}`,
		`{{ eq .nothing "a" }} {{ eq .null nil }} {{ eq .object nil }} {{ eq 1 2 3 1 }} {{ ne "a" "b" }} {{ lt "a" "b" }} {{ ge .n 40 }} {{ eq true true }}`,
		`{{ and .nothing (fail "not reached") }} {{ or .text (fail "not reached") }} {{ not .null }} {{ len .ports }}`,
		`{{ $v := semver "v1.2.3-rc.1" }}{{ $v }} {{ $v.Minor }} {{ (semver "2.0.0").Compare $v }} {{ $v | (semver "1.0.0").LessThan }} {{ $v.IncMinor.String }} {{ $v.SetMetadata "x" }}`,
		`{{ printf "%[2]s %[1]d %s|%*d|%-4.1s|%q %d%%" 1 "b" 3 4 "xy" .text }} {{ printf "%d" 1 2 }} {{ printf "%d %v" .million .million }} {{ printf "%3v" .ports }}`,
		`{{ regexReplaceAll "^a|\\b(c)" .text "<$1>" }} {{ regexFindAll "" "aü" -1 }} {{ regexSplit "\\Q-" .text -1 }} {{ regexMatch "(" "" }} {{ regexFind "(?i)[B-C]" .text }}`,
		`{{ $a := dict "x" (dict "y" 1) }}{{ $d := merge (dict) $a (dict "x" (dict "z" 2)) }}{{ $d }} {{ $a }} {{ mergeOverwrite $d $d .object }}`,
		`{{ $_ := set .object "new" 1 }}{{ $_ := unset . "text" }}{{ $_ := merge .object (dict "a" (dict "d" 1)) }}{{ toJson . }}`,
		`{{ until 3 }} {{ until -2 }} {{ untilStep 9 0 -4 }} {{ seq 3 }}|{{ seq 0 }}|{{ seq 2 -2 }}|{{ seq 0 2 5 }}|{{ seq 5 2 0 }}|{{ seq }}`,
		`{{ uniq (list 1 1.0 "1" 1 .ports .ports) }} {{ without (until 3) 1 }} {{ has 80 .ports }} {{ has "a" .nothing }} {{ deepEqual .object .object }} {{ without (list) | toJson }}`,
		`{{ .text | nindent 2 }}{{ "a\nb" | indent 1 }} {{ join "," .ports }} {{ repeat 2 .text }} {{ replace "" "-" "ab" }} {{ wrapWith 2 "|" .text }} {{ round 1.25 1 0.6 }} {{ duration .n }}`,
	} {
		var want strings.Builder
		if err := template.Must(template.New("").Funcs(sprig.TxtFuncMap()).Parse(text)).Execute(&want, sampleData()); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		data := sampleData()
		if got, err := renderGeneral(text, data); err != nil || got != want.String() {
			t.Errorf("%s:\n got %q (%v)\nwant %q", text, got, err, want.String())
		}
		if !reflect.DeepEqual(data, sampleData()) {
			t.Errorf("%s changed its data to %v", text, data)
		}
	}
}

func TestWholeNumbersAreAlsoFloats(t *testing.T) {
	for text, want := range map[string]string{
		`{{ gt .n 0.0 }} {{ gt .n 0 }} {{ eq .n 40.0 }} {{ ne .n 40.5 }} {{ lt .half 1 }} {{ le .n .half }} {{ ge 40.0 .n }}`: "true true true true true false true",
		`{{ gt .big 9007199254740992.0 }} {{ eq (float64 "NaN") 1 }}`:                                                         "true false",
		`{{ .million }} {{ printf "%d %.0f %.1f" .million .million .ports }}`:                                                 "1000000 1000000 1000000 [80.0 443.0]",
		`{{ kindIs "float64" .n }} {{ kindIs "int64" .n }} {{ typeIs "float64" .n }} {{ kindIs "float64" .text }}`:            "true true true false",
		`{{ has 80.0 .ports }} {{ without .ports 80.0 }} {{ deepEqual .ports (fromJson "[80,443]") }} {{ round 1.5 0 .n }}`:   "true [443] true 1",
	} {
		if got, err := renderGeneral(text, sampleData()); err != nil || got != want {
			t.Errorf("%s: %q (%v), want %q", text, got, err, want)
		}
	}
}

func TestErrorsContainNoData(t *testing.T) {
	data := map[string]any{"s": "(hush%zz", "n": int64(7531), "f": 7531.5, "o": map[string]any{"hush": "hush"}, "l": []any{"hush"}}
	for text, want := range map[string]string{
		"a\n  {{ semver .s }}":                       "line 2, column 6, in {{ semver .s }}: semver: the text is not a semantic version",
		`{{ semverCompare .s "1.0.0" }}`:             "constraint",
		`{{ (semver "1.0.0").SetMetadata .s }}`:      "error calling SetMetadata",
		`{{ regexFind .s "" }}`:                      "regular expression is not valid",
		`{{ mustFromJson .s }}`:                      "not valid JSON",
		`{{ urlParse .s }}`:                          "URL is not valid",
		`{{ fail (printf "wrong: %s" .s) }}`:         `wrong: %s" .s) }}: fail: its computed message is not shown`,
		`{{ $m := "set a zone" }}{{ fail $m }}`:      "fail: set a zone",
		`{{ substr (int .n) 2 .s }}`:                 "out of range",
		`{{ index .l .n }}`:                          "index out of range",
		`{{ index .s .s }}`:                          "cannot index slice/array with type string",
		`{{ range .s }}{{ end }}`:                    "needs a list",
		`{{ range .f }}{{ end }}`:                    "needs a list",
		`{{ range $a, $b := .n }}{{ end }}`:          "only one variable",
		`{{ eq .o .l }}`:                             "comparison: object and list",
		`{{ gt .s .n }}`:                             "comparison: string and int64",
		`{{ upper .n }}`:                             "expected string; got int64",
		`{{ .s.field }}`:                             "can't evaluate field field",
		`{{ div .n 0 }}`:                             "division by zero",
		`{{ first .s }}`:                             "first: it cannot use these arguments, of the types string",
		`{{ .s | call }}`:                            "error calling call",
		`{{ printf (print .s "%") }}`:                "incomplete verb",
		`{{ repeat (int .n) (repeat (int .n) .s) }}`: "grows beyond",
	} {
		_, err := renderGeneral(text, data)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error is %v, want %q", text, err, want)
		} else if message := err.Error(); strings.Contains(message, "hush") || strings.Contains(message, "7531") || strings.Contains(message, "evaluation") {
			t.Errorf("%s: error is %v", text, err)
		}
	}
}

const (
	// doubled defines $x, a tree with 2^60 leaves.
	doubled = `{{ $x := dict }}{{ $y := $x }}{{ range 60 }}{{ $z := dict }}{{ $_ := set $y "a" $z }}{{ $_ := set $y "b" $z }}{{ $y = $z }}{{ end }}`
	// cyclic defines $x, which contains itself.
	cyclic = `{{ $x := dict }}{{ $_ := set $x "a" $x }}`
)

func TestExpensiveGeneralTemplates(t *testing.T) {
	large := map[string]any{}
	for i := range 20000 {
		large[fmt.Sprint(i)] = true
	}
	data := map[string]any{"width": int64(100_000_000_000), "large": large, "long": strings.Repeat("x", 1<<20)}
	for name, text := range map[string]string{
		"a banner":               `{{ repeat (int .width) "=" }}`,
		"an indentation":         `{{ nindent (int .width) "" }}`,
		"a slow expression":      `{{ range until 14 }}{{ $x := regexMatch "(a?){1000}b" (repeat 30000 "a") }}{{ end }}`,
		"a search for each byte": `{{ regexFindAll "a*b|a" (repeat 60000 "a") -1 | len }}`,
		"the same after a start": `{{ regexReplaceAll "^a|a*b|a" (repeat 60000 "a") "" }}`,
		"many groups":            `{{ regexMatch (repeat 15000 "(a?)") "a" }}`,
		"ranges without case":    `{{ regexMatch (print "(?i)" (repeat 4000 "[B-\\x{1E942}]")) "" }}`,
		"a large expression":     `{{ regexMatch (repeat 3000 "a{1000}") "" }}`,
		"references":             `{{ regexReplaceAll ".+" (repeat 60000 "x") (repeat 30000 "$0") }}`,
		"a width for each item":  `{{ printf "%60000d" (until 10000) }}`,
		"a width from the data":  `{{ printf "%*d" .width 1 }}`,
		"a range from the data":  `{{ range .width }}{{ end }}`,
		"sorted keys":            `{{ range 20000 }}{{ range $.large }}{{ break }}{{ end }}{{ end }}`,
		"long keys":              `{{ range 9000 }}{{ $x := index $.large $.long }}{{ end }}`,
		"long comparisons":       `{{ range 9000 }}{{ $x := lt $.long $.long }}{{ end }}`,
		"long chains of fields":  cyclic + `{{ range 20000 }}{{ $y := $x` + strings.Repeat(".a", 5000) + ` }}{{ end }}`,
		"methods":                `{{ $v := (semver "1.0.0").SetPrerelease (print (repeat 30000 "a.") "a") }}{{ range 9000 }}{{ $x := $v.IncPatch }}{{ end }}`,
		"errors in deep loops":   `{{ define "a" }}` + strings.Repeat(`{{ range 1 }}`, 150) + `{{ template "a" }}` + strings.Repeat(`{{ end }}`, 150) + `{{ end }}{{ template "a" }}`,
		"pairs":                  `{{ uniq (until 10000) | len }}`,
		"digits":                 `{{ mulf` + strings.Repeat(" 1e-300", 2000) + ` }}`,
		"characters to trim":     `{{ trimAll (print (repeat 30000 "ä") "ö") (repeat 30000 "ö") }}`,
		"doubled lists":          `{{ $x := list 1 }}{{ range 60 }}{{ $x = concat $x $x }}{{ end }}`,
		"a printed tree":         doubled + `{{ $x }}`,
		"a tree as a number":     doubled + `{{ int $x }}`,
		"a tree as a key":        doubled + `{{ dict $x 1 | len }}`,
		"compared trees":         doubled + `{{ eq $x $x }}`,
		"a printed cycle":        cyclic + `{{ $x }}`,
		"a copied cycle":         cyclic + `{{ deepCopy $x | len }}`,
		"a merge into itself":    `{{ $d := dict }}{{ $s := dict "a" $d }}{{ $_ := merge $d $s $s }}{{ $d | toJson | fail }}`,
	} {
		var err error
		took, used := cost(func() { _, err = renderGeneral(text, data) })
		if err == nil || used > 256<<20 || took > 2*time.Second {
			t.Errorf("%s: took %s and %d MiB, error is %.300v", name, took, used>>20, err)
		}
		t.Logf("%s: %s, %d MiB: %.250v", name, took, used>>20, err)
	}
}

// Ordinary work on long values fits into the limits.
func TestLongValues(t *testing.T) {
	hosts := make([]any, 500)
	for i := range hosts {
		hosts[i] = fmt.Sprintf("host-%d.example.com", i)
	}
	data := map[string]any{"pem": strings.Repeat(strings.Repeat("A", 64)+"\n", 700), "hosts": hosts}
	for _, text := range []string{
		`{{ regexReplaceAll "\\s+" .pem " " | b64enc }}`,
		`{{ regexSplit "\n" .pem -1 | join "," | quote }}`,
		`{{ range .hosts }}{{ regexMatch "^[a-z0-9-]{1,63}(\\.[a-z0-9-]{1,63})*$" . }}{{ end }}`,
		`{{ $all := list }}{{ range .hosts }}{{ $all = append $all . }}{{ end }}{{ $all | uniq | sortAlpha | toPrettyJson }}`,
		`{{ range .hosts }}{{ semverCompare ">= 1.30.0-0, < 2" "v1.37.3" }}{{ end }}`,
	} {
		if _, err := renderGeneral(text, data); err != nil {
			t.Error(err)
		}
	}
}

func TestCancel(t *testing.T) {
	parsed, err := ParseGeneral("test", `{{ regexMatch "(a?){1000}b" (repeat 3000 "a") }}`)
	if err != nil {
		t.Fatal(err)
	}
	cancel := make(chan struct{})
	close(cancel)
	if _, err := parsed.ExecuteUntil(cancel, nil); !errors.Is(err, ErrCanceled) || parsed.Work() > 100 {
		t.Errorf("error is %v after %d steps", err, parsed.Work())
	}
}

// Each function that the parser accepts has a rule, and each rule bounds the memory of its function for extreme arguments.
func TestEachFunctionIsCharged(t *testing.T) {
	offered := generalFunctions()
	for name := range sprig.TxtFuncMap() {
		if _, err := ParseGeneral("test", "{{ "+name+" }}"); (err == nil) != (offered[name].cost != nil) {
			t.Errorf("%s: the parser returns %v", name, err)
		}
	}
	if _, err := (&Template{text: `{{ print 1 }}`}).parse(template.New(""), nil); err == nil {
		t.Error("a function of the language is accepted without a rule")
	}
	cycle, tree := map[string]any{}, []any{"leaf"}
	cycle["a"] = cycle
	for range 60 {
		tree = []any{tree, tree}
	}
	extremes := []any{math.MaxInt, -1 << 40, 1e300, strings.Repeat("a ", 500), "", cycle, tree, slices.Repeat([]any{1e300}, 30)}
	for _, name := range slices.Sorted(maps.Keys(offered)) {
		f := offered[name]
		if f.call == nil || f.cost == nil {
			t.Fatalf("%s lacks its function or its rule", name)
		}
		signature := reflect.TypeOf(f.call)
		if result := signature.Out(0); result.NumMethod() > 0 && name != "semver" && result != reflect.TypeFor[time.Time]() {
			t.Errorf("%s returns a value with methods: check that they take linear time", name)
		}
		parsed := &Template{}
		charged := reflect.ValueOf(parsed.charged(name, f))
		_, used := cost(func() {
			for _, arguments := range combinations(signature, extremes) {
				parsed.meter = meter{}
				charged.Call(arguments)
				parsed.meter.finish()
			}
		})
		if used > 256<<20 {
			t.Errorf("%s used %d MiB", name, used>>20)
		}
	}
}

// combinations returns the calls of a function with all values that fit its parameters.
func combinations(signature reflect.Type, values []any) [][]reflect.Value {
	calls := [][]reflect.Value{nil}
	for i := range signature.NumIn() {
		parameter := signature.In(i)
		if signature.IsVariadic() && i == signature.NumIn()-1 {
			parameter = parameter.Elem()
		}
		var longer [][]reflect.Value
		for _, call := range calls {
			for _, value := range values {
				if reflect.TypeOf(value).AssignableTo(parameter) {
					longer = append(longer, append(slices.Clone(call), reflect.ValueOf(value)))
				}
			}
		}
		calls = longer
	}
	return calls
}

// FuzzGeneral checks that each text ends soon, leaves its data unchanged, and shows none of it in errors.
func FuzzGeneral(f *testing.F) {
	f.Add(cyclic + `{{ merge .object $x }}`)
	f.Add(`{{ range $k, $v := .object }}{{ printf "%[2]*[1]s" $k 3 | regexFind "a+" }}{{ (semver $.secret).Major }}{{ end }}`)
	f.Add(`{{ $_ := set . "a" (index .ports .n) }}{{ with .secret }}{{ fail . }}{{ end }}`)
	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := ParseGeneral("test", text)
		if err != nil {
			return
		}
		const secret = "Zq8vW3xK"
		data := sampleData()
		data["secret"] = secret
		if took := cputime.Of(func() { _, err = parsed.Execute(data) }); took > 2*time.Second || err != nil && strings.Contains(err.Error(), secret) && !strings.Contains(text, secret) {
			t.Errorf("took %s, error is %v", took, err)
		}
		if delete(data, "secret"); !reflect.DeepEqual(data, sampleData()) {
			t.Error("the data changed")
		}
	})
}
