// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/parts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/platform"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const recipientHelp = "age1... public key to encrypt for; repeatable (default: that of slipway backup key)"

type backupFlags struct {
	home       string
	target     targetFlags
	recipients []string
	output     format
}

func (t *tool) backupCommand() *cobra.Command {
	var flags backupFlags
	command := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up the management cluster, now or on a schedule",
		Long: `Write a management backup: one encrypted file with the objects, keys and settings of the management cluster of
slipway up, which may be running or stopped. The file appears under its name only after it has been verified.

The file and the key are enough for slipway restore on any machine. The data of workload clusters is not
included; for that, see slipway snapshot and slipway volume backup. These clusters keep running without the
management cluster.

With --kubeconfig it backs up any other management cluster, such as one that manages itself. The file
then has the objects that slipway move would take, and slipway move --from-file imports them.`,
		Example: `  # once: create the key, and keep its file somewhere else
  slipway backup key slipway.key

  # back up now, and then every night, keeping two weeks
  slipway backup /mnt/backups/before-upgrade.age
  slipway backup schedule /mnt/backups --every 24h --keep 14`,
		Args: func(command *cobra.Command, arguments []string) error {
			if len(arguments) > 0 {
				if err := checkNoSubcommand(command, arguments[0]); err != nil {
					return err
				}
			}
			if len(arguments) != 1 {
				return operations.UsageErrorf("%s needs one file to write, such as slipway.age, or a subcommand: %s", command.CommandPath(), strings.Join(subcommandNames(command), ", "))
			}
			return nil
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			if f := command.Flags(); flags.target.kubeconfig == "" && (f.Changed("kubeconfig") || f.Changed("context")) {
				return operations.UsageErrorf("--kubeconfig is empty; pass a file, or omit it and --context to back up slipway up")
			}
			return t.backup(command.Context(), arguments[0], flags)
		},
	}
	addHomeFlag(command, &flags.home)
	command.Flags().StringArrayVar(&flags.recipients, "recipient", nil, recipientHelp)
	command.Flags().StringVar(&flags.target.kubeconfig, "kubeconfig", "", "back up the clusters of this management cluster, instead of the data directory")
	command.Flags().StringVar(&flags.target.context, "context", "", "context of --kubeconfig to use")
	_ = command.MarkFlagFilename("kubeconfig")
	flags.output.addFlag(command)
	command.AddCommand(t.backupKeyCommand(), t.backupScheduleCommand())
	return command
}

func addHomeFlag(command *cobra.Command, home *string) {
	command.Flags().StringVar(home, "home", "", "data directory (default: $SLIPWAY_HOME, else ~/.slipway)")
	_ = command.MarkFlagDirname("home")
}

// backupOutput is the JSON and YAML output of slipway backup.
type backupOutput struct {
	File  string    `json:"file"`
	Size  int64     `json:"size"` // in bytes
	Taken time.Time `json:"taken"`
	// MissingKeys are the clusters whose keys the backup lacks.
	MissingKeys []backups.MissingKeys `json:"missingKeys,omitempty"`
}

func (t *tool) backup(ctx context.Context, path string, flags backupFlags) error {
	recipients, _, err := backupRecipients(flags.home, flags.recipients)
	if err != nil {
		return err
	}
	now := t.now()
	if path, err = filepath.Abs(path); err != nil {
		return err
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, "slipway-"+now.UTC().Format("20060102T150405Z")+".age")
	}
	p := newProgress(t.err, t.now)
	p.start("Backing up the management cluster")
	var size int64
	var missing []backups.MissingKeys
	restore := "slipway restore %s --key KEY-FILE"
	if flags.target.kubeconfig != "" {
		restore = "slipway move --from-file %s --key KEY-FILE"
		size, missing, err = t.backUpClusters(ctx, flags.target, path, recipients, now)
	} else {
		noteOtherKubeconfig(flags.home, p)
		size, err = backups.Create(ctx, backups.Options{
			Home: flags.home, Path: path, Recipients: recipients, Version: t.wiring.Version, Now: now, BinariesDir: builtBinaries,
			KeysChecked: func(found []backups.MissingKeys) { missing = found },
		})
	}
	if err != nil {
		p.failed()
		return err
	}
	p.done(volumes.Size(size) + ", verified")
	t.warnOfMissingKeys(missing)
	if flags.output != formatTable {
		return flags.output.print(t.out, backupOutput{File: path, Size: size, Taken: now.UTC(), MissingKeys: missing})
	}
	fmt.Fprintf(t.out, "%s\n", path)
	p.println("To restore it: %s", shell.Command(restore, path))
	return nil
}

func (t *tool) warnOfMissingKeys(all []backups.MissingKeys) {
	for _, missing := range all {
		t.warnf("%s", missing)
	}
}

// builtBinaries returns the directory of the built binaries. A backup never builds any.
func builtBinaries(version string) (string, error) {
	if !operations.VersionPattern.MatchString(version) {
		version = operations.DefaultVersion
	}
	dir, built, err := parts.BuiltBinaries(buildenv.Options{Version: version})
	if err == nil && !built {
		err = fmt.Errorf("the binary does not exist; build it with: slipway image binaries --kubernetes-version %s", version)
	}
	return dir, err
}

// backupRecipients returns the given recipients, or else the stored ones, parsed and as text.
func backupRecipients(home string, given []string) (backup.Recipients, []string, error) {
	if len(given) == 0 {
		state, err := backups.ReadState(home)
		if err != nil {
			return nil, nil, err
		}
		given = state.Recipients
	}
	if len(given) == 0 && !platform.IsLinux() { // only a data directory stores a public key
		return nil, nil, errors.New("pass a public key with --recipient; to create a key and print its public key, run: slipway backup key slipway.key")
	}
	if len(given) == 0 {
		return nil, nil, errors.New("no key to encrypt the backup; create one with: slipway backup key slipway.key\nor pass an existing public key with --recipient")
	}
	recipients, err := backup.ParseRecipients(given)
	if err != nil {
		return nil, nil, operations.UsageErrorf("--recipient: %s", err)
	}
	return recipients, given, nil
}

func (t *tool) backupKeyCommand() *cobra.Command {
	var home string
	command := &cobra.Command{
		Use:   "key FILE",
		Short: "Create the key that encrypts backups",
		Long: `Write a new key to a file, which must not exist. Everyone with the file can read the backups, and
without it nobody can. Keep it apart from this machine and from the backups, for example in a password
manager. Only the public key stays here, to encrypt later backups.

You can also use a key of age-keygen: pass its public key, age1..., to slipway backup with --recipient.`,
		Example: `  slipway backup key slipway.key`,
		Args:    oneFile("for the key, such as slipway.key"),
		RunE: func(command *cobra.Command, arguments []string) error {
			if err := checkNoSubcommand(command, arguments[0]); err != nil {
				return err
			}
			return t.backupKey(arguments[0], home)
		},
	}
	addHomeFlag(command, &home)
	return command
}

func (t *tool) backupKey(path, home string) error {
	state, err := backups.ReadState(home)
	if err != nil {
		return err
	}
	recipient, err := backup.CreateKey(path, t.now())
	if err != nil {
		return err
	}
	previous := state.Recipients
	state.Recipients = []string{recipient}
	saveErr := backups.WriteSettings(home, state.Settings)
	fmt.Fprintf(t.out, "%s\n", recipient)
	p := newProgress(t.err, t.now)
	p.println("The key is in %s. Keep it apart from this machine: without it, no backup can be read.", path)
	if saveErr != nil && !platform.IsLinux() {
		p.println("Next: slipway backup FILE --kubeconfig KUBECONFIG --recipient %s", recipient)
		return nil
	}
	if saveErr != nil {
		p.println("The public key was not saved (%s); pass it with --recipient.", phrase.OneLine(saveErr.Error()))
		return nil
	}
	if len(previous) > 0 {
		p.println("New backups use this key. Earlier backups still need their own.")
	}
	if state.Schedule == nil {
		p.println("Next: slipway backup FILE, or every day: slipway backup schedule FOLDER")
	}
	return nil
}

func oneFile(purpose string) cobra.PositionalArgs {
	return func(command *cobra.Command, arguments []string) error {
		if len(arguments) != 1 {
			return operations.UsageErrorf("%s needs one file %s", command.CommandPath(), purpose)
		}
		return nil
	}
}

type scheduleFlags struct {
	backupFlags
	every time.Duration
	keep  int
	off   bool
}

func (t *tool) backupScheduleCommand() *cobra.Command {
	var flags scheduleFlags
	command := &cobra.Command{
		Use:   "schedule [FOLDER]",
		Short: "Back up regularly, and delete old backups",
		Long: `Let slipway up write backups to a folder regularly, starting now. It deletes the oldest one when there
are more than --keep, after it has verified the new one. It keeps other files in the folder.
slipway status shows the last backup and errors.

When a cluster gets new CAs or keys, a further backup follows within five minutes. It does not count for
--keep, and the next backup replaces it. While the backups lack a key of a cluster, the last one with that
key stays too.

Without a folder, print the schedule.`,
		Example: `  slipway backup schedule /mnt/backups --every 24h --keep 14
  slipway backup schedule
  slipway backup schedule --off`,
		Args: func(command *cobra.Command, arguments []string) error {
			if len(arguments) > 1 || (flags.off && len(arguments) > 0) {
				return operations.UsageErrorf("%s takes one folder, or none with --off", command.CommandPath())
			}
			return nil
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			for _, name := range []string{"every", "keep", "recipient"} {
				if len(arguments) == 0 && command.Flags().Changed(name) {
					return operations.UsageErrorf("--%[1]s has no effect without a folder; to set or change the schedule: slipway backup schedule FOLDER --%[1]s ...", name)
				}
			}
			switch {
			case flags.off:
				return t.disableSchedule(flags.home)
			case len(arguments) == 0:
				return t.showSchedule(flags)
			}
			return t.schedule(command.Context(), arguments[0], flags)
		},
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveFilterDirs
		},
	}
	addHomeFlag(command, &flags.home)
	f := command.Flags()
	f.StringArrayVar(&flags.recipients, "recipient", nil, recipientHelp)
	f.DurationVar(&flags.every, "every", 24*time.Hour, "time between two backups")
	f.IntVar(&flags.keep, "keep", 7, "number of backups to keep")
	f.BoolVar(&flags.off, "off", false, "stop the schedule; existing backups remain")
	flags.output.addFlag(command)
	return command
}

func (t *tool) schedule(ctx context.Context, folder string, flags scheduleFlags) error {
	if flags.every < backups.MinInterval || flags.every > backups.MaxInterval {
		return operations.UsageErrorf("--every must be between %s and %s, such as 24h",
			formatInterval(backups.Duration(backups.MinInterval)), formatInterval(backups.Duration(backups.MaxInterval)))
	}
	if flags.keep < 1 || flags.keep > backups.MaxKept {
		return operations.UsageErrorf("--keep must be between 1 and %d", backups.MaxKept)
	}
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	if info, err := os.Stat(folder); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("folder %q does not exist; create it, or mount the volume", folder)
	} else if err != nil || !info.IsDir() {
		return fmt.Errorf("%q is not a readable folder; choose another one", folder)
	}
	_, recipients, err := backupRecipients(flags.home, flags.recipients)
	if err != nil {
		return err
	}
	state, err := backups.ReadState(flags.home)
	if err != nil {
		return err
	}
	series := backup.NewSeriesID()
	if state.Schedule != nil { // so that --keep still counts the existing backups
		series = state.Schedule.Series
	}
	next := backups.Settings{Recipients: recipients,
		Schedule: &backups.Schedule{Folder: folder, Every: backups.Duration(flags.every), Keep: flags.keep, Series: series}}
	lost, deletes := state.Losses(next)
	printSection(t.err, "The new schedule protects less:", lost)
	if deletes {
		if err := t.pauseAtTerminal(ctx, "new schedule", "keep the present one"); err != nil {
			return err
		}
	}
	if err := backups.WriteSettings(flags.home, next); err != nil {
		return err
	}
	running, err := standalone.Status(ctx, flags.home)
	if err != nil {
		return err
	}
	p := newProgress(t.err, t.now)
	if !running.Ready && !running.Suspended {
		p.println("The first backup follows when the management cluster runs; start it with: slipway up --detach%s", homeFlag(flags.home))
		return t.showSchedule(flags)
	}
	// Back up now, so that the user sees a problem with the folder.
	p.start("Making the first backup")
	if _, _, err := backups.RunScheduled(ctx, flags.home, t.wiring.Version, t.now(), time.Time{}); err != nil {
		p.failed()
		return fmt.Errorf("%w\nThe schedule is saved, and slipway up retries the backup; see the result with: slipway status%s", err, homeFlag(flags.home))
	}
	p.done("")
	if !running.SameBuild() {
		p.println("Another build of slipway runs the management cluster and may not support schedules; to use this one: %s", restartCommand(running))
	}
	return t.showSchedule(flags)
}

func (t *tool) disableSchedule(home string) error {
	state, err := backups.ReadState(home)
	if err != nil || state.Schedule == nil {
		return err
	}
	folder := state.Schedule.Folder
	state.Schedule = nil
	if err := backups.WriteSettings(home, state.Settings); err != nil {
		return err
	}
	newProgress(t.err, t.now).println("The schedule is off. The backups in %s remain.", folder)
	return nil
}

func (t *tool) showSchedule(flags scheduleFlags) error {
	state, err := backups.ReadState(flags.home)
	if err != nil {
		return err
	}
	if flags.output != formatTable {
		return flags.output.print(t.out, state)
	}
	_, err = fmt.Fprintln(t.out, strings.Join(backupLines(state, flags.home, t.now()), "\n"))
	return err
}

// backupLines describes the schedule, the last backup and its problems.
func backupLines(state backups.State, home string, now time.Time) []string {
	schedule, result := state.Schedule, state.Result
	if schedule == nil {
		return []string{fmt.Sprintf("no schedule; set one with: slipway backup schedule FOLDER%s", homeFlag(home))}
	}
	lines := []string{fmt.Sprintf("every %s to %s, the newest %d are kept", formatInterval(schedule.Every), schedule.Folder, schedule.Keep)}
	if result.LastAt.IsZero() {
		lines = append(lines, "no backup yet")
	} else {
		lines = append(lines, fmt.Sprintf("last backup %s ago: %s (%s), %d kept", age(now, result.LastAt), filepath.Base(result.Last),
			volumes.Size(result.LastSize), result.Kept))
	}
	if result.Problem != "" {
		lines = append(lines, fmt.Sprintf("problem: the backup %s ago failed: %s", age(now, result.ProblemAt), phrase.OneLine(result.Problem)))
	}
	if result.Warning != "" {
		lines = append(lines, "problem: "+phrase.OneLine(result.Warning))
	}
	for _, missing := range result.MissingKeys {
		lines = append(lines, "problem: "+phrase.OneLine(missing.String()))
	}
	return lines
}

// formatInterval formats a duration without its zero units: 24h, 1h30m.
func formatInterval(d backups.Duration) string {
	text := time.Duration(d).String()
	for _, zero := range []string{"m0s", "h0m"} {
		if short, found := strings.CutSuffix(text, zero); found {
			text = short + zero[:1]
		}
	}
	return text
}
