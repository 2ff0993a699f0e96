// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/recovery/backupcheck"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// partFlags select the part of a backup that returns into a running management cluster.
type partFlags struct {
	target                 targetFlags
	cluster                string
	objects                []string
	overwrite, dryRun, yes bool
}

func (p *partFlags) addFlags(command *cobra.Command) {
	p.target.addFlags(command)
	f := command.Flags()
	f.StringVar(&p.cluster, "cluster", "", "restore only this cluster, or the objects that it has lost")
	f.StringSliceVar(&p.objects, "object", nil, "restore only this KIND/NAME; repeatable")
	f.BoolVar(&p.overwrite, "overwrite", false, "replace the spec or the data of selected objects that differ from the backup")
	f.BoolVar(&p.dryRun, "dry-run", false, "show the plan for --cluster or --object, and change nothing")
	f.BoolVar(&p.yes, "yes", false, "do not ask")
}

// selectsParts refuses the flags of the other form, so that no slip restores everything.
func (r restoreFlags) selectsParts(f *pflag.FlagSet) (bool, error) {
	if !f.Changed("cluster") && !f.Changed("object") {
		for _, name := range []string{"overwrite", "dry-run", "yes", "namespace", "kubeconfig", "context"} {
			if f.Changed(name) {
				return false, operations.UsageErrorf("--%s needs --cluster or --object; to verify a whole backup, use --check", name)
			}
		}
		return false, nil
	}
	invalid := func(object string) bool {
		kind, name, _ := strings.Cut(object, "/")
		return kind == "" || name == "" || strings.Contains(name, "/")
	}
	switch {
	case r.check || r.replace:
		return false, operations.UsageErrorf("--check and --replace are for a whole backup; with --cluster or --object, use --dry-run or --overwrite")
	case f.Changed("cluster") && r.parts.cluster == "":
		return false, operations.UsageErrorf("--cluster needs the name of a cluster")
	case f.Changed("object") && len(r.parts.objects) == 0 || slices.ContainsFunc(r.parts.objects, invalid):
		return false, operations.UsageErrorf("--object takes KIND/NAME, such as secret/demo-ca; choose the namespace with -n")
	case r.home != "" && r.parts.target.kubeconfig != "":
		return false, operations.UsageErrorf("--home and --kubeconfig both choose the management cluster; omit one of them")
	}
	return true, nil
}

// names spells out the short names of kinds.
func (p partFlags) names() (names []string) {
	for _, object := range p.objects {
		word, name, _ := strings.Cut(object, "/")
		if kind := kindOfWord(word); kind != nil && kind.group != "" {
			word = kind.words[0] + "." + kind.group
		}
		names = append(names, word+"/"+name)
	}
	return names
}

func (t *tool) restoreParts(ctx context.Context, path string, flags restoreFlags) error {
	key, err := readKey(flags.key)
	if err != nil {
		return err
	}
	saved, err := backups.Check(path, key)
	if err != nil {
		return err
	} else if saved.Unreadable != nil {
		return fmt.Errorf("the objects in %q cannot be read: %w; it can only be restored as a whole", path, saved.Unreadable)
	}
	parts := flags.parts
	if flags.home != "" {
		parts.target.kubeconfig = filepath.Join(flags.home, "kubeconfig")
	}
	m, err := t.connect(ctx, parts.target)
	if err != nil {
		return err
	}
	target, err := m.moveClient()
	if err != nil {
		return err
	}
	keys, disconnect := t.keyInspector(m, parts.target)
	defer disconnect()
	p := newProgress(t.err, t.now)
	p.println("%s", describeBackup(saved.Manifest, t.now()))
	plan, err := move.PlanRestore(ctx, move.RestoreOptions{
		Target: target, Objects: saved.Objects, SavedBy: saved.Manifest.ManagementClusterID, Taken: saved.Manifest.Created,
		Namespace: m.namespace, Cluster: parts.cluster, Names: parts.names(), Overwrite: parts.overwrite, Keys: keys,
	})
	if err != nil {
		return fmt.Errorf("nothing is restored: %w", err)
	}
	t.warnOfMissingKeys(slices.DeleteFunc(backups.FindMissingKeys(saved.Objects), func(missing backups.MissingKeys) bool {
		return missing.Cluster != m.namespace+"/"+parts.cluster
	}))
	if err := t.printRestoration(plan, flags.output, p); err != nil || parts.dryRun || plan.Writes()+len(plan.Paused) == 0 {
		return err
	}
	if err := t.confirmUnless(ctx, parts.yes, "Restore these objects?"); err != nil {
		return err
	}
	if err := plan.Apply(ctx); err != nil {
		return withHint(err, "The restore is incomplete; repeat the command to continue it.")
	}
	p.println("Restored %s.", phrase.Plural(plan.Writes(), "object"))
	return t.compareRestoredParts(ctx, m, parts.target, plan, p)
}

func (t *tool) printRestoration(plan *move.Restoration, output format, p *progress) (err error) {
	rows := [][]string{{"ACTION", "OBJECT", "NOTE"}}
	for _, change := range plan.Changes {
		rows = append(rows, []string{string(change.Action), change.Object, cmp.Or(change.Note, "-")})
	}
	if output != formatTable {
		err = output.print(t.out, map[string]any{"changes": append([]move.Change{}, plan.Changes...)})
	} else if len(rows) > 1 {
		err = writeTable(t.out, rows)
	}
	for _, cluster := range plan.Paused {
		p.println("%s will stay paused, because its objects in the backup may be outdated.", cluster)
	}
	if plan.Writes()+len(plan.Paused) == 0 {
		p.println("Nothing to restore: no object that the backup could bring back is missing.")
	}
	return err
}

func (t *tool) compareRestoredParts(ctx context.Context, m *managementCluster, target targetFlags, plan *move.Restoration, p *progress) error {
	if len(plan.Paused) == 0 {
		p.println("The controllers notice that within a minute.")
		return nil
	}
	differences, err := backupcheck.Imported(ctx, t.newPlanner(m, planFlags{}), m.containerEngine(target), plan.Report())
	p.println("Before you resume a cluster, apply its current file, and make sure that no other management cluster has it.")
	for _, warning := range plan.Warnings {
		t.warnf("%s", warning)
	}
	for _, difference := range differences {
		p.println("  %s", difference)
	}
	return err
}

// confirmUnless asks at the terminal.
func (t *tool) confirmUnless(ctx context.Context, yes bool, question string) error {
	if yes {
		return nil
	}
	user := t.newPrompt(ctx)
	if user == nil {
		return errors.New("nothing is changed, because there is no terminal to ask; pass --yes")
	}
	confirmed, err := user.confirm(question)
	if err == nil && !confirmed {
		err = errors.New("nothing is changed")
	}
	return err
}
