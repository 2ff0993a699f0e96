// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/util/yaml"
)

// readWithKubectl returns the values that kubectl's reader finds before its first error. That reader drops text after
// the end of a YAML value within a document.
func readWithKubectl(text string) []string {
	var found []string
	for decoder := yaml.NewYAMLOrJSONDecoder(strings.NewReader(text), 4096); ; {
		var value map[string]any
		if err := decoder.Decode(&value); err != nil {
			if !errors.Is(err, io.EOF) {
				return nil
			}
			return found
		}
		if _, listed := value["items"]; listed || len(value) == 0 {
			continue
		}
		found = append(found, encodeJSON(value))
	}
}

func encodeJSON(value any) string {
	raw, err := json.Marshal(value)
	if err != nil {
		return err.Error()
	}
	return string(raw)
}

// FuzzRead checks that Read does not panic, that errors have one line, and that Read finds all values that kubectl
// finds.
func FuzzRead(f *testing.F) {
	for _, test := range validTexts {
		f.Add([]byte(test.text))
	}
	for _, test := range invalidTexts {
		if len(test.text) < 2000 {
			f.Add([]byte(test.text))
		}
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		content, err := Read(raw)
		if wider, widerErr := ReadWithArrays(raw); err == nil && (widerErr != nil || len(wider.Objects) != len(content.Objects)) {
			t.Errorf("with arrays: %d of %d objects, and the error %v", len(wider.Objects), len(content.Objects), widerErr)
		}
		if err != nil {
			if message := err.Error(); message == "" || strings.Contains(message, "\n") || !utf8.ValidString(message) {
				t.Errorf("got error %q", message)
			}
			return
		}
		var ours []string
		for _, object := range content.Objects {
			if object.GetName() == "" || object.GetKind() == "" || object.Line == 0 || object.Document == 0 {
				t.Errorf("%s: %v", object.Position(), object.Object)
			}
			ours = append(ours, encodeJSON(object.Object))
		}
		if !utf8.Valid(raw) || strings.Contains(string(raw), "\x00") {
			return
		}
		at := 0
		for _, theirs := range readWithKubectl(string(raw)) {
			for at < len(ours) && ours[at] != theirs {
				at++
			}
			if at == len(ours) {
				t.Fatalf("kubectl reads %s, Read returns %q", theirs, ours)
			}
			at++
		}
	})
}
