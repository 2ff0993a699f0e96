// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/charts/runner"
	"github.com/slipway-project/slipway/test/testcharts"
)

func TestErrorsHideSecrets(t *testing.T) {
	t.Parallel()
	const schema = `{"$schema": "http://json-schema.org/draft-07/schema#", "properties": {"greeting": {"pattern": "^h"}}}`
	for values, want := range map[string]string{`greeting: s3cret'"x`: "'(hidden)' does not match", "greeting: *s3cret": "entry 1 of valuesFrom"} {
		request := offline(testcharts.Chart{"values.schema.json": schema})
		request.SecretValues = []string{values}
		if _, err := runner.New().Render(t.Context(), request); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v, want %s", values, err, want)
		}
	}
}

func TestHidden(t *testing.T) {
	var h hidden
	h.addExcept(map[string]any{"list": []any{"line one\nline two"}, "pin": 12345678.0, "short": "on", "name": "public"}, map[string]any{"name": "other"})
	for message, want := range map[string]string{
		"public on\n    line two": "public on (hidden)", "1.2345678e+07": "(hidden)", `patch: Invalid value: "{\"a\":1}": bad`: "patch: Invalid value: bad",
		"Basic " + base64.StdEncoding.EncodeToString([]byte("ann:12345678")): "Basic (hidden)",
	} {
		if got := h.inMessage(message); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	got, err := h.inManifest("---\n# line one\nitems: [{kind: Secret, data: {a: x, b: z, c: x}}]\npin: 12345678\n")
	if want := "---\nitems:\n- data:\n    a: (hidden 1)\n    b: (hidden 2)\n    c: (hidden 1)\n  kind: Secret\npin: (hidden 3)\n"; err != nil || got != want {
		t.Errorf("got %v:\n%s", err, got)
	}
}
