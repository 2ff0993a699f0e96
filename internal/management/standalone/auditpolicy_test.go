// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"strings"
	"testing"
)

func TestAuditPolicyIsChecked(t *testing.T) {
	if err := validateAuditPolicy([]byte(defaultAuditPolicy)); err != nil {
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
		if err := CheckAuditPolicy(writeTemp(t, content)); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "--"+FlagAuditPolicy) {
			t.Errorf("%q: %v", content, err)
		}
	}
	if err := CheckAuditPolicy("/does/not/exist.yaml"); err == nil || !strings.Contains(err.Error(), "none for no audit log") {
		t.Error(err)
	}
}

// The setting stays until the next one, and a start updates only the default policy.
func TestAuditPolicyIsRecorded(t *testing.T) {
	const own = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Request}]\n"
	home, file := newHome(t), writeTemp(t, own)
	path := home.path(auditPolicyFile)
	for _, step := range []struct{ value, content, recorded string }{
		{"", defaultAuditPolicy, ""},
		{file, own, ownAuditPolicy},
		{"", own, ownAuditPolicy},
		{AuditPolicyNone, own, AuditPolicyNone},
		{"", own, AuditPolicyNone},
		{AuditPolicyDefault, defaultAuditPolicy, ""},
	} {
		content, err := readAuditPolicy(step.value)
		if err != nil {
			t.Fatal(err)
		}
		recorded, err := home.readSettings()
		if err != nil {
			t.Fatal(err)
		}
		m := &ManagementCluster{home: home, settings: recorded, options: Options{AuditPolicy: step.value}, ownAuditPolicy: content}
		if err := m.ensureAuditPolicy(); err != nil {
			t.Fatal(err)
		}
		written, err := os.ReadFile(path)
		if err != nil || string(written) != step.content || m.settings.AuditPolicy != step.recorded {
			t.Errorf("after %q: setting %q, content %q, %v", step.value, m.settings.AuditPolicy, written, err)
		}
		if same, err := UsesAuditPolicy(string(home), step.value); err != nil || !same {
			t.Errorf("%q is not in use: %v", step.value, err)
		}
	}
	if same, err := UsesAuditPolicy(string(home), file); err != nil || same {
		t.Errorf("%s is in use: %v", file, err)
	}
	// The user may edit the own policy in place.
	if err := os.WriteFile(path, []byte("rules: ["), 0o600); err != nil {
		t.Fatal(err)
	}
	m := &ManagementCluster{home: home, settings: settings{AuditPolicy: ownAuditPolicy}}
	if err := m.ensureAuditPolicy(); err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), "--audit-policy FILE") {
		t.Error(err)
	}
}
