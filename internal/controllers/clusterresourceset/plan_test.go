// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"encoding/binary"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlanBinding(t *testing.T) {
	plantest.GoldenIn(t, "testdata/binding", plantest.Controller[BindingSnapshot, BindingStatus]{
		Plan: PlanBinding, Now: func(s BindingSnapshot) time.Time { return s.Now },
	})
}

func TestPlanSet(t *testing.T) {
	plantest.GoldenIn(t, "testdata/set", plantest.Controller[SetSnapshot, addonsv1.ClusterResourceSetStatus]{
		Plan: PlanSet, Now: func(s SetSnapshot) time.Time { return s.Now },
	})
}

func TestParseContent(t *testing.T) {
	content := parseContent(map[string][]byte{
		"b.yaml": []byte("apiVersion: apps/v1\nkind: DaemonSet\nmetadata: {name: agent}\n"),
		"a.yaml": []byte("---\n# nothing\n---\napiVersion: v1\nkind: Service\nmetadata: {name: s}\n---\napiVersion: v1\nkind: Namespace\nmetadata: {name: space}\n"),
		"c.json": []byte(`{"apiVersion":"v1","kind":"List","items":[{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c"}}]}`),
	})
	if content.Problem != "" {
		t.Fatal(content.Problem)
	}
	var kinds []string
	for _, object := range content.Objects {
		kinds = append(kinds, object.GetKind())
	}
	if diff := cmp.Diff([]string{"Namespace", "ConfigMap", "Service", "DaemonSet"}, kinds); diff != "" {
		t.Errorf("order of objects (-want +got):\n%s", diff)
	}
}

func TestParseContentDeduplicates(t *testing.T) {
	content := parseContent(map[string][]byte{
		"a.yaml": []byte("apiVersion: v1\nkind: Namespace\nmetadata: {name: space}\n---\napiVersion: v1\nkind: Namespace\nmetadata: {name: space}\n"),
		"b.json": []byte(`{"kind":"Namespace","apiVersion":"v1","metadata":{"name":"space"}}`),
	})
	if content.Problem != "" || len(content.Objects) != 1 {
		t.Errorf("one object, given three times, is read as %d (problem %q)", len(content.Objects), content.Problem)
	}
}

// Windows saves manifests as UTF-16.
func TestParseContentUTF16(t *testing.T) {
	text := "\ufeffapiVersion: v1\r\nkind: Namespace\r\nmetadata: {name: space}\r\n---\r\napiVersion: v1\r\nkind: Service\r\nmetadata: {name: s}\r\n"
	var raw []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		raw = binary.LittleEndian.AppendUint16(raw, unit)
	}
	if content := parseContent(map[string][]byte{"network.yaml": raw}); content.Problem != "" || len(content.Objects) != 2 {
		t.Errorf("read %d objects, want 2 (problem %q)", len(content.Objects), content.Problem)
	}
}

func TestParseContentProblems(t *testing.T) {
	const item = `{"apiVersion":"v1","kind":"List","items":[{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c"}},`
	for name, test := range map[string]struct{ text, want string }{
		"nothing":        {"# only a comment\n", "contains no manifests"},
		"no kind":        {"metadata: {name: x}\n", `key "x.yaml": document 1, line 1: not a Kubernetes object: kind is missing`},
		"no version":     {"apiVersion: a/b/c\nkind: Thing\nmetadata: {name: x}\n", `apiVersion "a/b/c" does not have the form`},
		"not yaml":       {"a: [\n", "document 1"},
		"nameless item":  {item + `{"apiVersion":"v1","kind":"ConfigMap","metadata":{}}]}`, `key "x.yaml": document 1, line 1, item 2: ConfigMap has no metadata.name`},
		"item no object": {item + `1]}`, `key "x.yaml": document 1, line 1, item 2: expected a Kubernetes object, found a number`},
		"twice, differing": {
			"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata: {a: b}\n",
			`key "x.yaml", document 1, line 1 and key "x.yaml", document 2, line 5 both contain ConfigMap c with different content`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			content := parseContent(map[string][]byte{"x.yaml": []byte(test.text)})
			if !strings.Contains(content.Problem, test.want) || content.Reason == "" {
				t.Errorf("problem = %q (reason %q), want %q", content.Problem, content.Reason, test.want)
			}
		})
	}
}

func TestParseContentArrays(t *testing.T) {
	const a, b = `{"apiVersion":"v1","kind":"Service","metadata":{"name":"a"}}`, `{"apiVersion":"v1","kind":"Service","metadata":{"name":"b"}}`
	for _, form := range []string{"[A,\n B]", "\ufeff\r\n [A,B]\r\n", "[A]\n[B]", "[[A],[],[B]]", "- A\n- B", "# generated\n[A,B]", "[A]\n---\nB\n---\n[]"} {
		content := parseContent(map[string][]byte{"x": []byte(strings.NewReplacer("A", a, "B", b).Replace(form))})
		if len(content.Objects) != 2 {
			t.Errorf("%q: got %d objects, and the problem %q", form, len(content.Objects), content.Problem)
		}
	}
	if problem := parseContent(map[string][]byte{"x": []byte("[" + a + ", 1]")}).Problem; !strings.Contains(problem, "item 2: expected a Kubernetes object") {
		t.Errorf("got %q", problem)
	}
}
