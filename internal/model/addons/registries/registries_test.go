// SPDX-License-Identifier: Apache-2.0

package registries

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func parse(text string) (File, error) {
	return FromSecret(&corev1.Secret{Data: map[string][]byte{Key: []byte(text), "empty": nil}})
}

var refused = map[string]string{
	"":                                    "must name 1 to",
	"mirrors: {a: }\n---\nconfigs: {b: }": "several YAML documents",
	"configs:\n a: {auth: {password:s3cr3t}}":   "line 2: a field is unknown",
	"configs: {a: {auth: s3cr3t}}":              "wrong type",
	"configs: {a: {auth: {password: *s3cr3t}}}": "in quotes",
	"configs: {a: {auth: {password: s3cr3t}}}":  "both username and password",
	"configs: {a: {auth: {auth: s3cr3t}}}":      "base64",
	"configs: {'*': {auth: {token: s3cr3t}}}":   "name the host",
	"configs: {'u:s3cr3t@a': }":                 "HOST:PORT",
	"configs: {'..': }":                         "HOST:PORT",
	"configs: {a: {tls: {ca_file: /s3cr3t}}}":   "has no key",
	"configs: {a: {tls: {ca_file: /x/empty}}}":  "no certificate",
	"configs: {a: {tls: {key: s3cr3t}}}":        "a pair",
	"mirrors: {a: {endpoint: ['u:s3cr3t@b']}}":  "belong in configs",
	"mirrors: {a: {rewrite: {b: c}}}":           "not supported",
}

func TestRefusalsQuoteNoValues(t *testing.T) {
	for text, want := range refused {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: %v; want %q", text, err, want)
		}
	}
}

const example = `mirrors:
  "*": {endpoint: [a.test, "https://a.test/", "http://b.test/v2/all"]}
  direct.test:
configs:
  docker.io: {auth: {username: no, password: 0123}}
  a.test: {tls: {insecure_skip_verify: true}}
disable-default-registry-endpoint: true
`

func TestFiles(t *testing.T) {
	f, err := parse(example)
	if err != nil {
		t.Fatal(err)
	}
	const pull = "capabilities = [\"pull\", \"resolve\"]\n"
	const mirrored = "server = \"http://b.test/v2/all\"\n" + pull + "override_path = true\n[host.\"https://a.test\"]\n" + pull + "skip_verify = true\n"
	all := f.Files()
	for host, want := range map[string]string{"_default": mirrored, "docker.io": mirrored, "direct.test": pull} {
		if got := all[host+"/hosts.toml"]; got != want {
			t.Errorf("%s has\n%swant\n%s", host, got, want)
		}
	}
	if !strings.Contains(all[DropIn], "\"registry-1.docker.io\".auth]\nusername = \"no\"\npassword = \"0123\"\n") {
		t.Errorf("the credentials of Docker Hub are not as written:\n%s", all[DropIn])
	}
}

func FuzzParse(f *testing.F) {
	f.Add(example)
	for text := range refused {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		file, err := parse(text)
		if err != nil {
			return
		}
		if again, err := parse(string(file.Text())); err != nil || !maps.Equal(again.Files(), file.Files()) {
			t.Errorf("the Secret means something else: %v", err)
		}
		for name := range file.Files() {
			if !filepath.IsLocal(name) || strings.ContainsAny(name, " \t\n") {
				t.Errorf("a node would get the file %q", name)
			}
		}
	})
}
