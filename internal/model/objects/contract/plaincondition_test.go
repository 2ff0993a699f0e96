// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"maps"
	"testing"
)

// The shortcut reads a condition as JSON does, or not at all.
func TestPlainCondition(t *testing.T) {
	usual := map[string]any{
		"type": "Ready", "status": "True", "reason": "Up", "message": "a", "lastTransitionTime": "2026-01-02T03:04:05+01:00", "observedGeneration": int64(2),
	}
	if _, plain := plainCondition(usual); !plain {
		t.Error("a usual condition does not take the shortcut")
	}
	for _, name := range []string{"status", "reason", "message", "lastTransitionTime", "observedGeneration", "severity", "Reason"} {
		for _, value := range []any{usual[name], nil, "", "\xff", int64(1), 1.5, true} {
			fields := maps.Clone(usual)
			fields[name] = value
			want, malformed := decodeCondition(fields)
			if got, plain := plainCondition(fields); plain && (got != want || malformed != "") {
				t.Errorf("with %s %#v: %+v, want %+v %s", name, value, got, want, malformed)
			}
		}
	}
}
