// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type volumeRestoreFlags struct {
	claimFlags
	spec                 storagev1.VolumeTaskSpec
	missing, yes, dryRun bool
}

func (t *tool) volumeRestoreCommand() *cobra.Command {
	flags := &volumeRestoreFlags{spec: storagev1.VolumeTaskSpec{Action: storagev1.Restore}}
	command := &cobra.Command{
		Use: "restore [CLAIM]", Short: "Restore a claim, a namespace, or all missing volumes of a cluster",
		Long: `Restore a volume backup into a PersistentVolumeClaim, NAMESPACE/NAME. The claim and its namespace are created
if they do not exist. Other claims that were backed up together with it are restored too, if they have no
volume.

If the claim already has a volume, you need --overwrite. Its Pods are then stopped once the backup is unpacked
and verified. After they have restarted and stayed ready, the old data is saved as a backup that only --from
selects, and then removed. If the volume's machine is dead, the volume is restored on another one, and the old
data stays as a retained volume.

A name with * restores the newest backups of all claims that match and have no data. --missing restores only
claims that exist in the cluster but have lost their folder, machine or volume. Both show a plan, ask once,
and can be repeated. They fail if a claim does not get its data, for example because its application has
already started on a new volume.`,
		Example: `  slipway volume restore 'shop/*' --cluster demo
  slipway volume restore --missing --cluster demo
  slipway volume restore default/data-db-0 --cluster demo --from 5e0c7a31 --overwrite --together
  slipway volume restore default/yesterday --cluster demo --from-claim default/data-db-0
  slipway volume restore default/data-db-0 --cluster staging --from-cluster demo`,
		Args: optionalName("claim"),
		RunE: func(command *cobra.Command, arguments []string) error {
			flags.spec.Claim = strings.Join(arguments, "")
			if flags.missing || strings.Contains(flags.spec.Claim, "*") {
				return t.restoreVolumes(command.Context(), *flags)
			}
			if len(arguments) == 0 {
				return operations.UsageErrorf("%s needs the name of a claim, a pattern such as 'shop/*', or --missing", command.CommandPath())
			}
			return t.restoreVolume(command.Context(), *flags)
		},
	}
	flags.addFlags(command)
	f, options := command.Flags(), &flags.spec.Restore
	f.StringVar(&flags.spec.ToMachine, "to", "", toMachineHelp)
	f.StringVar(&options.ID, "from", "", "ID of the backup, from slipway volume backups (default: the newest that is not provisional)")
	f.StringVar(&options.FromClaim, "from-claim", "", "claim of the backup (default: the same)")
	f.StringVar(&options.FromCluster, "from-cluster", "", "cluster of the backup in this namespace, which may be deleted (default: the same)")
	f.BoolVar(&options.Overwrite, "overwrite", false, "give up the data that the claim has now")
	f.BoolVar(&options.Together, "together", false, "with --overwrite, also overwrite the claims that were saved together with this one")
	f.BoolVar(&flags.missing, "missing", false, "restore each claim of the cluster whose data is gone")
	f.BoolVar(&flags.yes, "yes", false, "do not ask for confirmation")
	f.BoolVar(&flags.dryRun, "dry-run", false, "only show the plan of a pattern or of --missing")
	return command
}

func (t *tool) restoreVolume(ctx context.Context, flags volumeRestoreFlags) (err error) {
	spec := flags.spec
	if flags.dryRun {
		return operations.UsageErrorf("--dry-run shows the plan of a pattern or of --missing; the restore of one claim has none")
	}
	if spec.Claim, err = volumeops.ParseClaim(spec.Claim); err == nil && spec.Restore.FromClaim != "" {
		spec.Restore.FromClaim, err = volumeops.ParseClaim(spec.Restore.FromClaim)
	}
	if err != nil {
		return err
	}
	_, tasks, err := t.openVolumeTasks(ctx, flags.claimFlags)
	if err != nil {
		return err
	}
	if warning := tasks.AloneWarning(ctx, spec); warning != "" {
		t.warnf("%s", warning)
		if ask := t.newPrompt(ctx); ask != nil && !flags.yes {
			if confirmed, err := ask.confirm("Restore this claim alone?"); !confirmed {
				return errors.Join(err, errors.New("nothing was restored"))
			}
		}
	}
	return t.followTask(ctx, tasks, spec)
}

func (t *tool) restoreVolumes(ctx context.Context, flags volumeRestoreFlags) error {
	options := flags.spec.Restore
	wanted := volumeops.Selection{
		Pattern: cmp.Or(flags.spec.Claim, "*/*"), Missing: flags.missing, FromCluster: options.FromCluster, Overwrite: options.Overwrite,
	}
	switch err := wanted.Check(); {
	case err != nil:
		return err
	case options.ID != "" || options.FromClaim != "" || flags.spec.ToMachine != "":
		return operations.UsageErrorf("--from, --from-claim and --to are for one claim; a pattern and --missing take the newest backup of each")
	case flags.missing && options.Overwrite:
		return operations.UsageErrorf("--missing overwrites no data; remove it or --overwrite")
	}
	m, tasks, err := t.openVolumeTasks(ctx, flags.claimFlags)
	if err != nil {
		return err
	}
	restore, err := t.planVolumeRestore(ctx, m, tasks, wanted)
	if err != nil {
		return err
	}
	if err := t.printVolumeRestore(restore); err != nil || len(restore.Groups) == 0 || flags.dryRun {
		return errors.Join(append(restore.Refusals, err)...)
	}
	for _, refusal := range restore.Refusals {
		t.warnf("%s", refusal)
	}
	if !flags.yes {
		ask, question := t.newPrompt(ctx), "Restore "+phrase.Plural(len(slices.Concat(restore.Groups...)), "claim")
		if ask == nil {
			return errors.New("there is no terminal to ask; pass --yes")
		} else if options.Overwrite {
			question += ", and give up the present data"
		}
		if confirmed, err := ask.confirm(question + "?"); !confirmed {
			return errors.Join(err, errors.New("nothing was restored"))
		}
	}
	return t.followTasks(tasks, func(tasks volumeops.Tasks, done func(string)) error { return tasks.Restore(ctx, restore, done) })
}

func (t *tool) planVolumeRestore(
	ctx context.Context, m *managementCluster, tasks volumeops.Tasks, wanted volumeops.Selection,
) (none volumeops.Restore, _ error) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	workload, err := t.workloadReader(ctx, m, tasks.Cluster)
	if err != nil {
		return none, err
	}
	return tasks.PlanRestore(ctx, workload, wanted)
}

// workloadReader stays connected until the context ends.
func (t *tool) workloadReader(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster) (client.Reader, error) {
	config, err := t.workloadConfig(ctx, m, cluster)
	if err != nil {
		return nil, err
	}
	return client.New(config, client.Options{})
}

func (t *tool) workloadConfig(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster) (*rest.Config, error) {
	kubeconfig, err := operations.ReadKubeconfig(ctx, m.client, cluster)
	if err != nil {
		return nil, err
	}
	return t.wiring.WorkloadConfig(t.newPlanner(m, planFlags{}).Route(ctx, client.ObjectKeyFromObject(cluster), kubeconfig))
}

func (t *tool) printVolumeRestore(restore volumeops.Restore) (err error) {
	rows := [][]string{{"CLAIM", "NOW", "BACKUP", "AGE", "SIZE", "CONSISTENCY"}}
	for _, b := range slices.Concat(restore.Groups...) {
		age := duration.HumanDuration(t.now().Sub(b.Time))
		rows = append(rows, []string{b.Claim, string(restore.StateOf(b.Claim)), b.ID[:8], age, volumes.Size(b.Bytes), consistencyOf(b)})
	}
	if len(rows) > 1 {
		err = writeTable(t.out, rows)
	} else if len(restore.Refusals)+len(restore.Notes) == 0 {
		fmt.Fprintln(t.out, "No claim with a backup is known to lack its data.")
	}
	for _, note := range restore.Notes {
		fmt.Fprintln(t.out, note+".")
	}
	return err
}
