// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/operations"
)

type restoreFlags struct {
	home    string
	key     string
	check   bool
	replace bool
	output  format
	parts   partFlags
}

func (t *tool) restoreCommand() *cobra.Command {
	var flags restoreFlags
	command := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore the management cluster, one cluster or single objects from a backup",
		Long: `Restore the data directory of a management cluster from a file of slipway backup; then start it with slipway
up. It manages the running workload clusters again, with the same Machines.

The backup is verified before anything is written. An interrupted restore can be repeated. If the directory
already has data, you need --replace, which moves the old data to a folder beside the new data.

With --cluster or --object, only that part returns, into the running management cluster. The file may also be
one of slipway backup --kubeconfig. The command shows a plan and asks. It creates missing objects, and replaces
existing ones only with --overwrite. Keys return only if they fit the running nodes. A Cluster that gets more
than Secrets, ConfigMaps and templates stays paused until you resume it.`,
		Example: `  slipway restore /mnt/backups/before-upgrade.age --key slipway.key
  slipway up --detach

  # one cluster, or one object
  slipway restore /mnt/backups/before-upgrade.age --key slipway.key --cluster demo
  slipway restore /mnt/backups/before-upgrade.age --key slipway.key --object secret/demo-ca

  # only verify a backup
  slipway restore --check /mnt/backups/before-upgrade.age --key slipway.key`,
		Args: oneFile("of slipway backup"),
		RunE: func(command *cobra.Command, arguments []string) error {
			switch selected, err := flags.selectsParts(command.Flags()); {
			case err != nil:
				return err
			case selected:
				return t.restoreParts(command.Context(), arguments[0], flags)
			}
			return t.restore(command.Context(), arguments[0], flags)
		},
	}
	addHomeFlag(command, &flags.home)
	f := command.Flags()
	f.StringVar(&flags.key, "key", "", "file with the key of the backup; - for standard input")
	f.BoolVar(&flags.check, "check", false, "verify the backup without restoring it")
	f.BoolVar(&flags.replace, "replace", false, "replace existing data, and keep a copy of it")
	_ = command.MarkFlagFilename("key")
	flags.output.addFlag(command)
	flags.parts.addFlags(command)
	return command
}

func (t *tool) restore(ctx context.Context, path string, flags restoreFlags) error {
	if flags.check && flags.replace {
		return operations.UsageErrorf("--replace has no effect with --check, which writes nothing; omit one of them")
	}
	key, err := readKey(flags.key)
	if err != nil {
		return err
	}
	if flags.check {
		return t.checkBackup(path, key, flags.output)
	}
	p := newProgress(t.err, t.now)
	p.start("Restoring the management cluster")
	restored, err := backups.Restore(ctx, backups.RestoreOptions{Home: flags.home, Path: path, Key: key, Replace: flags.replace, Now: t.now()})
	if err != nil {
		p.failed()
		return err
	}
	p.done("")
	contents := standalone.Contents{Home: restored.Home, ID: restored.Manifest.ManagementClusterID}
	builds, err := missingBuilds(ctx, contents)
	if err != nil {
		restored.Notes = append(restored.Notes, "bundles and node images, which no backup contains, could not all be checked: "+operations.ErrorText(err))
	}
	restored.Notes = append(restored.Notes, returningUsers(ctx, contents, flags.home)...)
	if flags.output != formatTable {
		return flags.output.print(t.out, struct {
			backups.RestoreResult
			MissingBuilds []string `json:"missingBuilds,omitempty"`
			Next          string   `json:"next"`
		}{restored, builds, upAgainCommand(flags.home)})
	}
	fmt.Fprintf(t.out, "Restored to %s.\n%s\n", restored.Home, describeBackup(restored.Manifest, t.now()))
	if restored.PreviousData != "" {
		fmt.Fprintf(t.out, "The previous data is in %s; delete it when you no longer need it.\n", restored.PreviousData)
	}
	for _, note := range restored.Notes {
		fmt.Fprintf(t.out, "Note: %s.\n", note)
	}
	writeMissingBuilds(t.out, builds)
	fmt.Fprintf(t.out, "\nNext: %s\n", upAgainCommand(flags.home))
	return nil
}

func (t *tool) checkBackup(path string, key backup.Key, output format) error {
	p := newProgress(t.err, t.now)
	p.start("Checking the backup")
	saved, err := backups.Check(path, key)
	if err != nil {
		p.failed()
		return err
	}
	p.done("")
	if saved.Unreadable != nil {
		t.warnf("the keys of its clusters are not checked: %s", saved.Unreadable)
	}
	missing := backups.FindMissingKeys(saved.Objects)
	t.warnOfMissingKeys(missing)
	if output != formatTable {
		return output.print(t.out, struct {
			backup.Manifest
			MissingKeys []backups.MissingKeys `json:"missingKeys,omitempty"`
		}{saved.Manifest, missing})
	}
	fmt.Fprintln(t.out, describeBackup(saved.Manifest, t.now()))
	return nil
}

// readKey reads the key from a file or from standard input, for password managers.
func readKey(path string) (backup.Key, error) {
	var from io.Reader = os.Stdin
	switch path {
	case "":
		return nil, operations.UsageErrorf("--key is required: the file that was created with: slipway backup key FILE")
	case "-":
	default:
		file, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("--key: %w", err)
		}
		defer func() { _ = file.Close() }()
		from = file
	}
	key, err := backup.ReadKey(from)
	if err != nil {
		return nil, fmt.Errorf("--key %s: %w", path, err)
	}
	return key, nil
}

func describeBackup(manifest backup.Manifest, now time.Time) string {
	return fmt.Sprintf("The backup is %s old, from %s, of management cluster %s (Kubernetes %s).",
		age(now, manifest.Created), manifest.Created.Local().Format(time.DateTime), orDash(manifest.ManagementClusterID), orDash(manifest.KubernetesVersion))
}
