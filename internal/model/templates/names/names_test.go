// SPDX-License-Identifier: Apache-2.0

package names

import (
	"strconv"
	"strings"
	"testing"
)

const random = "b2c4d"

func render(text string, values map[string]any) (string, error) {
	template, err := Parse(text)
	if err != nil {
		return "", err
	}
	return template.Render(values, random)
}

func machineSet(name string) map[string]any {
	return map[string]any{"machineSet": map[string]any{"name": name}, "cluster": map[string]any{"name": "demo"}}
}

func TestRender(t *testing.T) {
	values := machineSet("workers")
	longValues := machineSet(strings.Repeat("l", 80))
	for _, test := range []struct {
		text    string
		values  map[string]any
		want    string
		wantErr string
	}{
		{"{{ .machineSet.name }}-{{ .random }}", values, "workers-b2c4d", ""},
		{"{{ .cluster.name }}-x-{{ .random }}", values, "demo-x-b2c4d", ""},
		{"{{ .random }}", values, "b2c4d", ""},
		{"fixed", values, "fixed", ""},
		{"{{ .machineSet.name }}-{{ .random }}", longValues, strings.Repeat("l", 57) + "-b2c4d", ""},
		{strings.Repeat("l", 56) + ".more-{{ .random }}", values, strings.Repeat("l", 56) + "-b2c4d", ""},
		{"{{ .machineSet.name }}", longValues, "", "longer than 63"},
		{"{{ .machineSet.nam }}-{{ .random }}", values, "", "nam"},
		{"{{ .machineSet.name", values, "", "machineNaming.template"},
		{"{{ if gt (len .machineSet.name) 4 }}{{ slice .machineSet.name 0 4 }}{{ else }}{{ .machineSet.name }}{{ end }}-{{ .random }}", values, "work-b2c4d", ""},
		{"{{ with .cluster }}{{ .name }}{{ end }}-{{ .random }}", values, "demo-b2c4d", ""},
		{"{{ range 2000000000 }}x{{ end }}-{{ .random }}", values, "", "range"},
		{`{{ printf "%999999d" 1 }}-{{ .random }}`, values, "", "printf"},
		{`{{ $x := "aaaa" }}{{ $x = print $x $x }}{{ .random }}`, values, "", "print"},
		{`{{ if (print "a") }}{{ .random }}{{ end }}`, values, "", "print"},
		{`{{ define "t" }}{{ template "t" }}{{ end }}{{ template "t" }}{{ .random }}`, values, "", "template"},
	} {
		got, err := render(test.text, test.values)
		switch {
		case (err != nil) != (test.wantErr != ""):
			t.Errorf("%q: error %v, want %q", test.text, err, test.wantErr)
		case err != nil && (!strings.Contains(err.Error(), test.wantErr) || !strings.Contains(err.Error(), strconv.Quote(test.text))):
			t.Errorf("%q: error %v, want the template and %q in it", test.text, err, test.wantErr)
		case got != test.want:
			t.Errorf("%q: name %q, want %q", test.text, got, test.want)
		case len(got) > MaxLength:
			t.Errorf("%q: the name has %d characters", test.text, len(got))
		}
	}
}

// FuzzRender checks that each template renders a valid label value, or returns an error that names the field.
func FuzzRender(f *testing.F) {
	for _, text := range []string{
		"{{ .machineSet.name }}-{{ .random }}", "{{ if gt (len .machineSet.name) 4 }}{{ slice .machineSet.name 0 4 }}{{ else }}x{{ end }}-{{ .random }}",
		"{{ with .machineSet }}{{ .name }}{{ end }}{{ .random }}", `{{ index "abc" 1 }}`, "{{/* nothing */}}", "{{ $x := .random }}{{ $x }}", strings.Repeat("x", maxTemplateLength+1),
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name, err := render(text, machineSet("workers"))
		if len(name) > MaxLength || err != nil && (name != "" || !strings.Contains(err.Error(), "machineNaming.template")) {
			t.Errorf("name %q, error %v", name, err)
		}
	})
}
