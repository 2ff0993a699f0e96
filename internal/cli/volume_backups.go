// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations/recovery/localvolumes"
)

func (t *tool) volumeBackupCommand() *cobra.Command {
	spec := &storagev1.VolumeTaskSpec{Action: storagev1.Backup}
	command := t.taskCommand(&cobra.Command{
		Use: "backup CLAIM", Short: "Save an encrypted backup of a local volume now",
		Long: `Save the changes of a claim, NAMESPACE/NAME, with restic, and verify them. First apply a policy with slipway apply -f.
It also saves all volumes of the clusters in its namespace on a schedule. If they have a policy, add the fields there:

    apiVersion: ` + storagev1.GroupVersion.String() + `
    kind: VolumePolicy
    metadata: {name: volumes}
    spec:
      backups:
        schedule: {every: 1d}
        retention: {newest: 6, daily: 7}
        store: {folder: /mnt/safe/snapshots}
        claims:
        - {match: default/data-db-*, consistency: Stop}

The folder is on the machine of the controllers, and needs an empty file .slipway-snapshots. For a bucket, write
store: {s3: {endpoint: URL, bucket: NAME, credentialsSecret: {name: SECRET}}}, where the Secret has the entries
AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

A copy of a running database is not consistent. Stop ends its Pods for the last pass. Instead, a rule can run programs
in the Pod, with consistency: Commands, commands: {before: [PROGRAM, ARGUMENT], after: [PROGRAM]}.

The controllers put the key into the Secret CLUSTER-volume-key. No backup opens without it, so run slipway backup next.`,
		Example: "  slipway volume backup default/data-db-0 --cluster demo\n  slipway volume backups demo",
	}, spec)
	command.Flags().BoolVar(&spec.Backup.Stop, "stop", false, "stop the Pods for the last pass, also if the policy does not")
	command.Flags().BoolVar(&spec.Backup.VerifyAll, "verify-all", false, "read all data of the claim's earlier backups too, instead of a sample")
	return command
}

func (t *tool) volumeRestoreCommand() *cobra.Command {
	spec := &storagev1.VolumeTaskSpec{Action: storagev1.Restore}
	command := t.taskCommand(&cobra.Command{
		Use: "restore CLAIM", Short: "Restore a backup into its claim, a new claim or another cluster",
		Long: `Restore a backup into a claim, NAMESPACE/NAME, which is created if it does not exist. A claim that has a volume needs
--overwrite: its Pods then stop when the backup is unpacked and verified, and its old data is removed when they are ready
again. If its machine is dead, another one gets the volume.`,
		Example: `  slipway volume restore default/data-db-0 --cluster demo --from 5e0c7a31 --overwrite
  slipway volume restore default/yesterday --cluster demo --from-claim default/data-db-0
  slipway volume restore default/data-db-0 --cluster staging --from-cluster demo`,
	}, spec)
	f := command.Flags()
	f.StringVar(&spec.Restore.ID, "from", "", "ID of the backup, from slipway volume backups (default: the newest)")
	f.StringVar(&spec.Restore.FromClaim, "from-claim", "", "claim of the backup (default: the same)")
	f.StringVar(&spec.Restore.FromCluster, "from-cluster", "", "cluster of the backup in this namespace, which may be deleted (default: the same)")
	f.BoolVar(&spec.Restore.Overwrite, "overwrite", false, "give up the data that the claim has now")
	return command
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
			rows := [][]string{{"CLAIM", "ID", "AGE", "SIZE", "CONSISTENCY", "VOLUME"}}
			for _, b := range list {
				rows = append(rows, []string{b.Claim, b.ID[:8], duration.HumanDuration(t.now().Sub(b.Time)), volumes.Size(b.Bytes), string(b.Consistency), b.Volume})
			}
			return writeTable(t.out, rows)
		},
	}
	flags.addFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) readVolumeBackups(ctx context.Context, flags snapshotStoreFlags, name string) ([]volumetasks.Backup, error) {
	if flags.place != "" {
		from, owner, err := t.openSnapshotStore(ctx, flags, name, nil)
		if err != nil {
			return nil, err
		}
		return localvolumes.Backups(ctx, nil, from, owner.key)
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return nil, err
	}
	return localvolumes.Backups(ctx, m.client, nil, client.ObjectKey{Namespace: m.namespace, Name: name})
}
