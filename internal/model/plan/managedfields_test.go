// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"strings"
	"testing"

	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
)

func TestStatedBy(t *testing.T) {
	object := map[string]any{
		"spec":   map[string]any{"a": int64(1), `quoted "name"`: nil, "finalizers": []any{"ours", "other"}},
		"status": map[string]any{"conditions": []any{map[string]any{"type": "Ready", "status": "True", "a": `"`}}},
	}
	for fields, want := range map[string]bool{
		`{}`:                                            true,
		`{"f:spec":{"f:a":{}}}`:                         true,
		`{"f:spec":{".":{},"f:b":{}}}`:                  false,
		`{"f:spec":{"f:a":{}},"f:data":{}}`:             false,
		`{"f:spec":{"f:quoted \"name\"":{}}}`:           true,
		`{"f:spec":{"f:finalizers":{"v:\"ours\"":{}}}}`: true,
		`{"f:spec":{"f:finalizers":{"v:\"mine\"":{}}}}`: false,
		`{"f:status":{"f:conditions":{"k:{\"type\":\"Ready\"}":{".":{},"f:status":{}}}}}`:       true,
		`{"f:status":{"f:conditions":{"k:{\"type\":\"Ready\"}":{".":{},"f:reason":{}}}}}`:       false,
		`{"f:status":{"f:conditions":{"k:{\"type\":\"Available\"}":{".":{},"f:status":{}}}}}`:   false,
		" {\n \"f:spec\" : { \"f:a\" : { } } ,\n \"f:status\" : { \"f:conditions\" : { } } }\n": true,
		`{"f:status":{"f:conditions":{"k:{\"status\":\"True\",\"type\":\"Ready\"}":{}}}}`:       true,
		`{"f:status":{"f:conditions":{"k:{\"a\":\"\\u0022\"}":{}}}}`:                            true,
		`{"f:spec":{"f:a":{}}`:         false,
		`{"f:spec":{"f:a"}}`:           false,
		`{"f:spec":{"k:nonsense":{}}}`: false,
		`nonsense`:                     false,
	} {
		if got := managedFields(fields).statedBy(object); got != want {
			t.Errorf("the fields %s are stated: %t, want %t", fields, got, want)
		}
		var set fieldpath.Set
		if err := set.FromJSON(strings.NewReader(fields)); err != nil && want {
			t.Errorf("the fields %s are not valid: %v", fields, err)
		}
	}
}

func BenchmarkNeedsApply(b *testing.B) {
	object, intent := parse(b, live), parse(b, ownStatus)
	fields := object.GetManagedFields()
	entries := object.Object["metadata"].(map[string]any)["managedFields"].([]any)
	for i := range entries {
		entries[i].(map[string]any)["fieldsV1"] = managedFields(fields[i].FieldsV1.GetRawBytes())
	}
	for b.Loop() {
		if NeedsApply(object, intent, FieldManager("tested"), "status") {
			b.Fatal("the status is up to date")
		}
	}
}
