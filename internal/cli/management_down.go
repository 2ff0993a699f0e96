// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (t *tool) downCommand() *cobra.Command {
	var home string
	command := &cobra.Command{
		Use:   "down",
		Short: "Stop the management cluster on this machine",
		Long: `Stop the management cluster of slipway up. Its data remains, and clusters of containers keep running. To
manage them again, run slipway up. If a volume move or a volume backup has stopped Pods, they are allowed to
run again first.

Clusters in memory stop too. The next slipway up restores their machines, but not the objects that you
created in them.

A service slipway@USER stays stopped until systemctl start, or until the next boot if it is enabled.`,
		Example: `  slipway down`,
		Args:    noArguments,
		RunE:    func(command *cobra.Command, _ []string) error { return t.down(command.Context(), home) },
	}
	addHomeFlag(command, &home)
	return command
}

func (t *tool) down(ctx context.Context, home string) error {
	p := newProgress(t.err, t.now)
	defer reportHeldClaims(ctx, p, home)()
	p.start("Stopping the management cluster")
	done, err := standalone.Down(ctx, home)
	if err != nil {
		p.failed()
		return err
	}
	p.done(downDetail(done))
	if done.Service != "" {
		p.println("It was the service %s. To start it again: %s", done.Service, shell.Command("sudo systemctl start %s", done.Service))
	}
	if done.Note != "" {
		p.println("Note: %s", done.Note)
	}
	return nil
}

// reportHeldClaims names the claims that the controllers release before they end. The function that it returns names the rest.
func reportHeldClaims(ctx context.Context, p *progress, home string) (after func()) {
	contents, err := standalone.ReadContents(home)
	if err != nil || !contents.Running {
		return func() {}
	}
	tasks, _ := contents.VolumeTasks(ctx) // a damaged management cluster must stop too
	held := volumetasks.HeldClaims(tasks)
	if len(held) == 0 {
		return func() {}
	}
	p.println("%s", volumetasks.Releasing(held))
	return func() {
		contents.Running = false
		tasks, _ := contents.VolumeTasks(ctx)
		if left := volumetasks.HeldClaims(tasks); len(left) > 0 {
			p.println("%s", volumetasks.NotReleased(left))
		}
	}
}

func downDetail(done standalone.DownResult) string {
	var details []string
	switch {
	case !done.Running && len(done.Leftovers) == 0:
		details = append(details, "it was not running")
	case !done.Running:
		details = append(details, "it had already ended")
	case done.Killed:
		details = append(details, "it did not stop in time and was killed; no data is lost")
	}
	if len(done.Continued) > 0 {
		details = append(details, "continued suspended processes first: "+strings.Join(done.Continued, ", "))
	}
	if len(done.Leftovers) > 0 {
		details = append(details, "stopped remaining processes: "+strings.Join(done.Leftovers, ", "))
	}
	return strings.Join(details, "; ")
}
