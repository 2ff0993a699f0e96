// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"fmt"
	"os"

	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// ensureAuditPolicy writes the policy file and records the setting. An interruption between the two
// leaves the default or the previous policy.
func (m *ManagementCluster) ensureAuditPolicy() error {
	path := m.home.Path(datadir.AuditPolicyFile)
	if len(m.ownAuditPolicy) > 0 {
		if err := datadir.WriteFile(path, m.ownAuditPolicy, 0o600); err != nil {
			return err
		}
		m.settings.AuditPolicy = auditlog.OwnPolicy
		return m.saveSettings()
	}
	switch m.options.AuditPolicy {
	case auditlog.PolicyNone:
		m.settings.AuditPolicy = auditlog.PolicyNone
	case auditlog.PolicyDefault:
		m.settings.AuditPolicy = ""
	}
	if err := m.saveSettings(); err != nil {
		return err
	}
	switch m.settings.AuditPolicy {
	case auditlog.PolicyNone:
		return nil
	case auditlog.OwnPolicy:
		content, err := os.ReadFile(path)
		if err == nil {
			err = auditlog.ValidatePolicy(content)
		}
		if err != nil {
			return &datadir.DamageError{Problem: "the audit policy " + path + " is not usable", Cause: err,
				NextStep: fmt.Sprintf("pass another one with `%s`, or %s instead of FILE", m.home.Command("up --"+auditlog.FlagPolicy+" FILE"), auditlog.PolicyDefault)}
		}
		return nil
	}
	return datadir.WriteFile(path, []byte(auditlog.DefaultPolicy), 0o600)
}
