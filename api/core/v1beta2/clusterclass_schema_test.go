// SPDX-License-Identifier: Apache-2.0

package v1beta2

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestMalformedSchemaSparesOtherClasses(t *testing.T) {
	const good = `{"openAPIV3Schema":{"type":"string"}}`
	for keyword, nested := range map[string]string{
		"additionalProperties": `"additionalProperties":true`,
		"required":             `"properties":{"a":{"required":true}}`,
		"maximum":              `"items":{"maximum":1.5}`,
		"properties":           `"properties":["a"]`,
	} {
		bad := `{"openAPIV3Schema":{"type":"object",` + nested + `}}`
		var list ClusterClassList
		text := `{"items":[{"spec":{"variables":[{"schema":` + bad + `}]}},{"spec":{"variables":[{"schema":` + good + `}]}}]}`
		if err := json.Unmarshal([]byte(text), &list); err != nil {
			t.Fatal(err)
		}
		malformed, intact := list.Items[0].DeepCopy().Spec.Variables[0].Schema, list.Items[1].Spec.Variables[0].Schema
		if err := malformed.DecodeError(); err == nil || !strings.Contains(err.Error(), " in "+keyword+":") {
			t.Errorf("%s: error %v", nested, err)
		}
		if written, err := json.Marshal(malformed); err != nil || string(written) != bad {
			t.Errorf("%s is written as %s, %v", bad, written, err)
		}
		if written, err := json.Marshal(intact); err != nil || string(written) != good || intact.DecodeError() != nil {
			t.Errorf("%s is written as %s, %v", good, written, err)
		}
	}
}
