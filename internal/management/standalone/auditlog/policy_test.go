// SPDX-License-Identifier: Apache-2.0

package auditlog

import (
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/homes"
)

func TestAuditPolicyIsChecked(t *testing.T) {
	if err := ValidatePolicy([]byte(DefaultPolicy)); err != nil {
		t.Errorf("default: %v", err)
	}
	const start = "apiVersion: audit.k8s.io/v1\nkind: Policy\n"
	for content, want := range map[string]string{
		"":                                       "apiVersion: audit.k8s.io/v1",
		"rules: [":                               "not an audit policy",
		start:                                    "no rules",
		start + "rules: [{level: All}]":          "Unsupported value",
		start + "rules: [{levels: None}]":        "levels",
		"kind: Secret\napiVersion: v1\ndata: {}": "not an audit policy",
	} {
		if err := CheckPolicy(homes.WriteTemp(t, content)); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "--"+FlagPolicy) {
			t.Errorf("%q: %v", content, err)
		}
	}
	if err := CheckPolicy("/does/not/exist.yaml"); err == nil || !strings.Contains(err.Error(), "none for no audit log") {
		t.Error(err)
	}
}
