// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/access"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/recovery/backupcheck"
	"github.com/slipway-project/slipway/internal/system/terminal"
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

// missingBuilds returns the commands that build the bundles and node images of a data directory's machines, which no backup contains.
func missingBuilds(ctx context.Context, contents standalone.Contents) (commands []string, _ error) {
	stored, err := contents.StoredObjects(ctx, machineimage.StoredResources...)
	if err != nil {
		return nil, err
	}
	builds, images, err := machineimage.InUse(stored)
	for _, build := range builds {
		commands = append(commands, build.Command)
	}
	if err != nil || len(images) == 0 {
		return commands, err
	}
	options, err := containerEngineOptions(contents.Home, contents.ID)
	if err != nil {
		return commands, err
	}
	missing, err := findMissingImages(ctx, options, images)
	options.RecordPath = ""
	if err != nil { // the recorded engine may be lost with the earlier machine
		missing, err = findMissingImages(ctx, options, images)
	}
	for _, image := range missing {
		if command := machineimage.BuildCommand(image); command != "" { // the engine pulls others
			commands = append(commands, command)
		}
	}
	return commands, err
}

func writeMissingBuilds(out io.Writer, commands []string) {
	if len(commands) > 0 {
		fmt.Fprintln(out, "\nWarning: this machine lacks bundles or node images of the clusters. Unless builds are disabled, the controllers get them\n"+
			"when a new machine needs them. To have them ready, run:")
	}
	for _, command := range commands {
		fmt.Fprintln(out, "  "+terminal.EscapeLine(command))
	}
}

// returningUsers names the teammates of a restored data directory, because the backup undoes each later revocation.
func returningUsers(ctx context.Context, contents standalone.Contents, home string) []string {
	stored, err := contents.StoredObjects(ctx, access.StoredResource)
	if err != nil {
		return []string{fmt.Sprintf("users that you revoked after the backup have access again; see: slipway access list%s", homeFlag(home))}
	}
	users := access.StoredUsers(stored)
	if len(users) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the kubeconfigs of %s work again, even if you revoked them after the backup; "+
		"to end one, run slipway access revoke NAME%s after the start", strings.Join(users, ", "), homeFlag(home))}
}
