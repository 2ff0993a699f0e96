// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/standalone/auditlog"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/operations"
)

type auditFlags struct {
	home   string
	since  time.Duration
	all    bool
	output format
}

func (t *tool) auditCommand() *cobra.Command {
	var flags auditFlags
	command := &cobra.Command{
		Use:   "audit",
		Short: "Show who changed which object of the management cluster",
		Long: `Show who created, changed or deleted which object of the management cluster of slipway up, and when, also
if the request was refused. The audit log has no contents of objects.

To turn the log off, or to log other requests, start the management cluster with slipway up --audit-policy.`,
		Example: `  slipway audit --since 1h
  slipway audit --all --since 168h -o json`,
		Args: noArguments,
		RunE: func(*cobra.Command, []string) error { return t.audit(flags) },
	}
	addHomeFlag(command, &flags.home)
	command.Flags().DurationVar(&flags.since, "since", 24*time.Hour, "maximum age of the requests")
	command.Flags().BoolVar(&flags.all, "all", false, "include the requests of Slipway's controllers and of the management cluster itself")
	flags.output.addFlag(command)
	return command
}

func (t *tool) audit(flags auditFlags) error {
	if flags.since <= 0 {
		return operations.UsageErrorf("--since must be positive, such as 24h")
	}
	entries, path, err := auditlog.Read(flags.home, t.now().Add(-flags.since))
	if err != nil {
		return err
	}
	if !flags.all {
		entries = slices.DeleteFunc(entries, func(e auditlog.Entry) bool { return e.Automatic })
	}
	if flags.output != formatTable {
		return flags.output.print(t.out, append([]auditlog.Entry{}, entries...))
	}
	if len(entries) == 0 {
		hint := "see also --since and --all"
		if flags.all {
			hint = "see also --since"
		}
		newProgress(t.err, t.now).println("No changes in the last %s in %s; %s.", formatInterval(backups.Duration(flags.since)), path, hint)
		return nil
	}
	rows := [][]string{{"TIME", "USER", "PROGRAM", "REQUEST", "OBJECT", "RESULT"}}
	for _, e := range entries {
		user := e.User
		if e.ImpersonatedUser != "" {
			user += " as " + e.ImpersonatedUser
		}
		rows = append(rows, []string{e.Time.Local().Format(time.DateTime), user, orDash(e.Program), auditedVerb(e), auditedObject(e), auditResult(e)})
	}
	return writeTable(t.out, truncateLastColumn(rows, terminalWidth(t.out)))
}

// auditedVerb returns create for an apply that created the object.
func auditedVerb(e auditlog.Entry) string {
	if e.Code == http.StatusCreated {
		return "create"
	}
	return e.Verb
}

// auditedObject returns the resource, its subresource if any, and the name of the object.
func auditedObject(e auditlog.Entry) string {
	if e.Resource == "" {
		return e.Path
	}
	text := e.Resource
	if e.Subresource != "" {
		text += "/" + e.Subresource
	}
	switch {
	case e.Namespace != "" && e.Name != "" && e.Resource != "namespaces":
		text += " " + e.Namespace + "/" + e.Name
	case e.Name != "":
		text += " " + e.Name
	case e.Namespace != "":
		text += " in " + e.Namespace
	}
	return text
}

func auditResult(e auditlog.Entry) string {
	switch {
	case e.Message != "":
		return e.Reason + ": " + e.Message
	case e.Code >= http.StatusBadRequest:
		return cmp.Or(e.Reason, fmt.Sprintf("error %d", e.Code))
	case e.DryRun:
		return "dry run"
	}
	return "done"
}
