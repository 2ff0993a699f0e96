// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"encoding/json"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestMalformedSchemaIsReported(t *testing.T) {
	class := &clusterv1.ClusterClass{}
	text := `{"spec":{"variables":[{"name":"tags","schema":{"openAPIV3Schema":{"type":"object","additionalProperties":true}}}]}}`
	if err := json.Unmarshal([]byte(text), class); err != nil {
		t.Fatal(err)
	}
	errs := SchemaErrors(class)
	if len(errs) != 1 || !strings.Contains(errs[0].Error(), "variable tags") || !strings.Contains(errs[0].Error(), "(bool) in additionalProperties") {
		t.Errorf("errors: %v", errs)
	}
}
