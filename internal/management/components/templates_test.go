// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestValuesStayInTheirPlace(t *testing.T) {
	const marker, more = "hunter2", "apiVersion: v1\nkind: Secret\nmetadata: {name: hunter2}"
	for _, test := range []struct{ line, value, want string }{
		{`a: "${V}"`, "x y: z # 1", "a: 'x y: z # 1'"},
		{"a: ${V}", "{b: [1, 2]}", "  - 2"},
		{"a: ${V}", "\n    b: |\n      c\n      ---\n      d", "      ---"},
		{"a: [${V}]", "b c, d", "- b c\n  - d"},
		{"a: ${V:0:3}", "b c d", "a: b c"},
		{"a: ${OTHER:=${V}}", "b c", "a: b c"},
		{"${V}: a", "b c", "b c: a"},
		{"a: b\n  ${V}", "c: d", "c: d"},

		{"a: ${V}", "b\n---\n" + more, ""},
		{`a: "${V}"`, "b\"\n---\n" + more + "\nb: \"", ""},
		{"a: ${V}", "b\r---\r" + strings.ReplaceAll(more, "\n", "\r"), ""},
		{"a: ${V}", "b\nitems: [{apiVersion: v1, kind: ConfigMap, metadata: {name: hunter2}}]", ""},
		{"a: ${V}", "b\nkind: hunter2", ""},
		{`a: "${V}"`, "b\"\n  hunter2: \"c", ""},
		{"a: b\n  ${V}", "c: d\n---\n" + more, ""},
		{"a: ${V}", "*hunter2", ""},
		{"a: ${V}", "!!int hunter2", ""},
		{`a: "${V}"`, `hunter2"`, ""},
	} {
		template, err := parseTemplate("t.yaml", []byte("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, labels: {a: '${FINE}'}}\ndata:\n  "+test.line+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		objects, err := template.Render("team", map[string]string{"V": test.value, "FINE": "a: b"})
		got, _ := yaml.Marshal(objects)
		switch {
		case test.want == "" && (err == nil || !strings.Contains(err.Error(), "the value of V breaks") || strings.Contains(err.Error(), marker)):
			t.Errorf("%q with %q: got %v and:\n%s", test.line, test.value, err, got)
		case test.want != "" && (len(objects) != 1 || !strings.Contains(strings.ReplaceAll(string(got), "\n  ", "\n"), test.want)):
			t.Errorf("%q with %q: want %q, got %v and:\n%s", test.line, test.value, test.want, err, got)
		}
	}
}

func TestPlacesOfTemplates(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", "")
	const github = "https://github.com/kubernetes-sigs/cluster-api-provider-aws/releases/"
	const official = github + "download/v2.0.0/cluster-template.yaml true"
	for _, test := range []struct{ name, recorded, configured, want string }{
		{"aws", "", "", official},
		{"aws", github + "download/v2.0.0/infrastructure-components.yaml", "", official},
		{"aws", github + "latest/download/infrastructure-components.yaml", "", official},
		{"aws", "https://example.com/a/c.yaml", "", "https://example.com/a/cluster-template.yaml false"},
		{"aws", "https://example.com/v2.0.0/c.yaml", "https://a:b@example.com/latest/c.yaml?c", "https://a:b@example.com/v2.0.0/cluster-template.yaml?c false"},
		{"aws", home + "/c.yaml", "https://example.com/latest/c.yaml", home + "/cluster-template.yaml false"},
		{"aws", home + "/gone/c.yaml", "https://example.com/latest/c.yaml", "https://example.com/v2.0.0/cluster-template.yaml false"},
		{"aws", home + "/gone/c.yaml", "", "is not on this machine; put it back, or save its cluster-template.yaml in " + home + "/.config/cluster-api/overrides/"},
		{"own", "", "", "is unknown; save its cluster-template.yaml in"},
	} {
		config := Config{urls: map[string]string{}}
		if test.configured != "" {
			config.urls[FullName(test.name)] = test.configured
		}
		release, _ := config.release(FullName(test.name), "v2.0.0", test.recorded)
		release.Read = func(_ context.Context, source Source) ([]byte, error) {
			if strings.Contains(source.Path, "overrides") {
				return nil, fs.ErrNotExist
			}
			return fmt.Append(nil, source.URL+source.Path+" ", source.Official), nil
		}
		if got, err := release.Template(t.Context(), ""); !strings.Contains(fmt.Sprint(got.text, err), test.want) {
			t.Errorf("%+v: got %s, %v", test, got.text, err)
		}
	}
	older := filepath.Join(home, ".cluster-api", "overrides")
	if err := os.MkdirAll(older, 0o700); err != nil {
		t.Fatal(err)
	}
	for want, config := range map[string]Config{older: {}, home + "/own": {variables: map[string]string{"overridesfolder": "${HOME}/own"}}} {
		if got, err := config.overridesFolder(); got != want {
			t.Errorf("got the overrides in %s, %v; want %s", got, err, want)
		}
	}
}
