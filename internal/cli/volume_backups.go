// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

func (t *tool) volumeBackupCommand() *cobra.Command {
	spec := &storagev1.VolumeTaskSpec{Action: storagev1.Backup}
	command := t.taskCommand(&cobra.Command{
		Use: "backup CLAIM", Short: "Save an encrypted backup of a local volume now",
		Long: `Make an incremental volume backup of a PersistentVolumeClaim, NAMESPACE/NAME, with restic, and verify it.

The cluster needs a VolumePolicy, which you apply with slipway apply -f. This one also backs up all volumes of
the clusters in its namespace every night. Only one policy applies to a cluster, so if there is one already,
add the fields to it:

    apiVersion: ` + storagev1.GroupVersion.String() + `
    kind: VolumePolicy
    metadata: {name: volumes}
    spec:
      backups:
        schedule: {every: 1d, at: "03:30"}
        retention: {newest: 6, daily: 7}
        store: {folder: /mnt/safe/snapshots}
        claims:
        - {match: default/data-db-*, consistency: Freeze}

The folder is on the machine of the controllers, and needs an empty file .slipway-snapshots. For a bucket, write
store: {s3: {endpoint: URL, bucket: NAME, credentialsSecret: {name: SECRET}}}, where the Secret has the entries
AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

A plain copy of a running database is not consistent. With consistency: Freeze, its containers are paused
while the last changes are copied, so the backup of all their claims looks like the disk after a crash. Stop
shuts the Pods down instead. A rule can also run commands in the Pod, with consistency: Commands, commands:
{before: [PROGRAM, ARGUMENT], after: [PROGRAM]}.

If a claim with backups gets a new volume, as when its application starts before the restore, the backups of
that volume are provisional: restores pass them over, and slipway why asks for a decision. If the new volume is
intended, save it once with --accept-new-volume.

The controllers put the encryption key into the Secret CLUSTER-volume-key. No volume backup can be restored
without it, so run slipway backup next: the management backup contains that Secret.`,
		Example: "  slipway volume backup default/data-db-0 --cluster demo\n  slipway volume backups demo",
	}, spec)
	command.Flags().BoolVar(&spec.Backup.Freeze, "freeze", false, "pause the containers while the last changes are copied, even if the policy does not")
	command.Flags().BoolVar(&spec.Backup.Stop, "stop", false, "stop the Pods while the last changes are copied, even if the policy does not")
	command.Flags().BoolVar(&spec.Backup.VerifyAll, "verify-all", false, "read all data of the claim's earlier backups too, instead of a sample")
	command.MarkFlagsMutuallyExclusive("freeze", "stop")
	return command
}

func (t *tool) volumeDrillCommand() *cobra.Command {
	return t.taskCommand(&cobra.Command{
		Use: "drill [CLAIM]", Short: "Prove that the newest backups of volumes can be restored", Args: optionalName("claim"),
		Long: `Restore the newest backup of a claim beside its volume, compare the two, and remove the copy. Each file that
has not changed since the backup must be equal. The application keeps running, and its machine needs room for
the copy. Without CLAIM, the command tests each volume of the cluster that has a backup, one at a time.`,
		Example: "  slipway volume drill --cluster demo\n  slipway volume drill default/data-db-0 --cluster demo",
	}, &storagev1.VolumeTaskSpec{Action: storagev1.Drill})
}

func (t *tool) volumePruneCommand() *cobra.Command {
	return t.taskCommand(&cobra.Command{
		Use: "prune [CLAIM]", Short: "Apply the retention of backups now, and free their space", Args: optionalName("claim"),
		Long: `Remove the backups of a claim that the retention of its VolumePolicy does not keep, and the data that no backup uses.
The newest backup always stays. It needs no new backup, and works in a full store. Without a claim, it prunes the backups
of all volumes of the cluster.`,
		Example: "  slipway volume prune --cluster demo",
	}, &storagev1.VolumeTaskSpec{Action: storagev1.Prune})
}

func (t *tool) volumeBackupsCommand() *cobra.Command {
	var flags snapshotStoreFlags
	var output format
	command := &cobra.Command{
		Use: "backups CLUSTER", Short: "List the backups of a cluster's volumes",
		Long:    "List the verified backups, newest first, also of a deleted cluster.\n\n" + snapshotStoreHelp,
		Example: "  slipway volume backups demo", Args: oneName("cluster"), ValidArgsFunction: t.completeClusters(&flags.target),
		RunE: func(command *cobra.Command, arguments []string) error {
			list, err := t.readVolumeBackups(command.Context(), flags, arguments[0])
			switch {
			case err != nil:
				return err
			case output != formatTable:
				return output.print(t.out, append([]volumetasks.Backup{}, list...))
			case len(list) == 0:
				fmt.Fprintf(t.err, "The store has no backups of volumes of a cluster %q in this namespace.\n", arguments[0])
				return nil
			}
			return t.printVolumeBackups(list)
		},
	}
	flags.addFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) printVolumeBackups(list []volumetasks.Backup) error {
	rows := [][]string{{"CLAIM", "ID", "AGE", "SIZE", "CONSISTENCY", "VOLUME"}}
	if slices.ContainsFunc(list, func(b volumetasks.Backup) bool { return len(b.With) > 0 }) {
		rows[0] = append(rows[0], "SAVED WITH")
	}
	for _, b := range list {
		age, with := duration.HumanDuration(t.now().Sub(b.Time)), cmp.Or(strings.Join(b.With, ","), "-")
		rows = append(rows, []string{b.Claim, b.ID[:8], age, volumes.Size(b.Bytes), consistencyOf(b), b.Volume, with}[:len(rows[0])])
	}
	return writeTable(t.out, rows)
}

func consistencyOf(b volumetasks.Backup) string {
	text := string(b.Consistency)
	if b.Repaired {
		text += " (repaired)"
	}
	if b.Replaced {
		text += " (replaced)"
	} else if b.Provisional {
		text += " (provisional)"
	}
	return text
}

func (t *tool) readVolumeBackups(ctx context.Context, flags snapshotStoreFlags, name string) ([]volumetasks.Backup, error) {
	if flags.place != "" {
		from, owner, err := t.openSnapshotStore(ctx, flags, name, nil)
		if err != nil {
			return nil, err
		}
		return volumeops.Backups(ctx, nil, from, owner.key)
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return nil, err
	}
	return volumeops.Backups(ctx, m.client, nil, client.ObjectKey{Namespace: m.namespace, Name: name})
}
