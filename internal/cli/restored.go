// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/operations/backupcheck"
)

const phaseRestored = "restored"

// compareRestored runs after a restore, before the controllers.
func (t *tool) compareRestored(ctx context.Context, home string, m *standalone.ManagementCluster) error {
	from, restored, err := datadir.ReadRestoreRecord(home)
	if err != nil || !restored || from.Compared {
		return err
	}
	if err := m.Report(phaseRestored, false, ""); err != nil {
		return err
	}
	api, err := connectTo(ctx, m.AdminConfig(), originUp)
	if err != nil {
		return err
	}
	engine, err := containerEngineOptions(home, m.ID())
	if err != nil {
		return err
	}
	detail, err := backupcheck.PauseChanged(ctx, t.newPlanner(api, planFlags{}), engine)
	if err != nil {
		return err
	}
	if err := m.Report(phaseRestored, true, detail); err != nil {
		return err
	}
	return datadir.MarkRestoreCompared(home)
}
