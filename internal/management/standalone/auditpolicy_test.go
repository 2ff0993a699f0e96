// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/test/homes"
)

// The setting stays until the next one, and a start updates only the default policy.
func TestAuditPolicyIsRecorded(t *testing.T) {
	const own = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Request}]\n"
	home, file := homes.New(t), homes.WriteTemp(t, own)
	path := home.Path(datadir.AuditPolicyFile)
	for _, step := range []struct{ value, content, recorded string }{
		{"", auditlog.DefaultPolicy, ""},
		{file, own, auditlog.OwnPolicy},
		{"", own, auditlog.OwnPolicy},
		{auditlog.PolicyNone, own, auditlog.PolicyNone},
		{"", own, auditlog.PolicyNone},
		{auditlog.PolicyDefault, auditlog.DefaultPolicy, ""},
	} {
		content, err := auditlog.ReadPolicy(step.value)
		if err != nil {
			t.Fatal(err)
		}
		recorded, err := home.ReadSettings()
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
		if same, err := auditlog.UsesPolicy(string(home), step.value); err != nil || !same {
			t.Errorf("%q is not in use: %v", step.value, err)
		}
	}
	if same, err := auditlog.UsesPolicy(string(home), file); err != nil || same {
		t.Errorf("%s is in use: %v", file, err)
	}
	// The user may edit the own policy in place.
	if err := os.WriteFile(path, []byte("rules: ["), 0o600); err != nil {
		t.Fatal(err)
	}
	m := &ManagementCluster{home: home, settings: datadir.Settings{AuditPolicy: auditlog.OwnPolicy}}
	if err := m.ensureAuditPolicy(); err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), "--audit-policy FILE") {
		t.Error(err)
	}
}
