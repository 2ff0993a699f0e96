// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/recovery"
)

func (t *tool) snapshotCommand() *cobra.Command {
	return commandGroup("snapshot", "Back up and restore a cluster's etcd", "  slipway snapshot create demo\n  slipway snapshot list demo",
		t.snapshotCreateCommand(), t.snapshotListCommand(), t.snapshotVerifyCommand(), t.snapshotRestoreCommand(), t.snapshotExtractCommand())
}

func (t *tool) snapshotCreateCommand() *cobra.Command {
	var target targetFlags
	var limit time.Duration
	command := &cobra.Command{
		Use:   "create CLUSTER",
		Short: "Save a snapshot of a cluster's etcd now",
		Long: `Ask the controllers for an etcd snapshot, wait until it is stored and verified, and print its name. An
EtcdSnapshotPolicy must select the Cluster: it states the store, the keys and the retention.`,
		Example: "  slipway snapshot create demo",
		Args:    oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.createSnapshot(command.Context(), target, arguments[0], limit)
		},
		ValidArgsFunction: t.completeClusters(&target),
	}
	target.addFlags(command)
	const defaultWait = 30 * time.Minute
	addWaitFlag(command, &limit, defaultWait, defaultWait, "wait until the snapshot is saved")
	return command
}

func (t *tool) createSnapshot(ctx context.Context, target targetFlags, name string, limit time.Duration) error {
	m, cluster, err := t.findCluster(ctx, target, name, harmlessUse)
	if err != nil {
		return err
	}
	if err := recovery.RequestSnapshot(ctx, m.client, cluster, t.now()); err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(cluster)
	fmt.Fprintf(t.err, "Requested a snapshot of Cluster %s.\n", key)
	if limit == 0 {
		return nil
	}
	saved, err := recovery.AwaitSnapshot(ctx, m.client, key, limit)
	if err != nil {
		return err
	}
	if saved.Problem != "" {
		fmt.Fprintf(t.err, "The snapshot is saved, but %s.\n", saved.Problem)
	}
	_, err = fmt.Fprintln(t.out, saved.Name)
	return err
}

const snapshotStoreHelp = `The command reads the store (a folder or a bucket) that the Cluster's policy names. With --store, the command
needs neither the Cluster nor a management cluster; for a bucket, set AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, and if necessary AWS_SESSION_TOKEN, AWS_REGION and AWS_CA_BUNDLE.`

type snapshotStoreFlags struct {
	target targetFlags
	place  string
}

func (f *snapshotStoreFlags) addFlags(command *cobra.Command) {
	f.target.addFlags(command)
	addStoreFlag(command, &f.place)
}

func addStoreFlag(command *cobra.Command, place *string) {
	command.Flags().StringVar(place, "store", "", "a folder, or a bucket like https://s3.example.com/BUCKET/PREFIX (default: the store of the policy)")
}

// snapshotOwner is a Cluster with its first UID, which is unknown with --store.
type snapshotOwner struct {
	key client.ObjectKey
	uid types.UID
}

// openSnapshotStore also reads the key of the policy into policyKey, unless that is nil.
func (t *tool) openSnapshotStore(ctx context.Context, flags snapshotStoreFlags, name string, policyKey *backup.Key) (*store.Store, snapshotOwner, error) {
	if flags.place != "" {
		opened, err := recovery.OpenStore(flags.place, os.Getenv)
		return opened, snapshotOwner{key: client.ObjectKey{Namespace: flags.target.offlineNamespace(), Name: name}}, err
	}
	m, cluster, err := t.findCluster(ctx, flags.target, name, harmlessUse)
	if err != nil {
		fmt.Fprintln(t.err, "With --store, this command works without the Cluster and its management cluster.")
		return nil, snapshotOwner{}, err
	}
	policy, err := recovery.Policy(ctx, m.client, cluster)
	if err == nil && policyKey != nil {
		*policyKey, err = store.PolicyKey(ctx, m.client, policy)
	}
	if err != nil {
		return nil, snapshotOwner{}, err
	}
	opened, err := store.Open(ctx, m.client, policy)
	return opened, snapshotOwner{client.ObjectKeyFromObject(cluster), lifecycle.FirstUID(cluster)}, err
}

type snapshotVerifyFlags struct {
	snapshotStoreFlags
	from, key, outputFile string
}

func (t *tool) snapshotVerifyCommand() *cobra.Command {
	var flags snapshotVerifyFlags
	command := &cobra.Command{
		Use:   "verify CLUSTER",
		Short: "Check that the etcd snapshots of a cluster are intact",
		Long: `Read etcd snapshots completely, and compare them with their checksums. With --key, or with the keySecret of
the policy, also decrypt them, which proves that the key fits. The command fails if a snapshot is damaged or
there is none.

` + snapshotStoreHelp,
		Example: `  slipway snapshot verify demo --key snapshots.key

  # write one snapshot for etcdutl; the file contains all Secrets of the cluster
  slipway snapshot verify demo --from 20261229-031500-k3xq --key snapshots.key --output-file demo.db`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.verifySnapshots(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.from, "from", "", "name of one snapshot (default: all)")
	f.StringVar(&flags.key, "key", "", "file with the private key of a recipient; - for standard input")
	f.StringVar(&flags.outputFile, "output-file", "", "also write the decrypted snapshot of --from to this new file")
	return command
}

func (t *tool) verifySnapshots(ctx context.Context, flags snapshotVerifyFlags, name string) (err error) {
	if flags.outputFile != "" && flags.from == "" {
		return operations.UsageErrorf("--output-file holds one snapshot; name it with --from")
	}
	var key backup.Key
	policyKey := &key
	if flags.key != "" {
		if key, err = readKey(flags.key); err != nil {
			return err
		}
		policyKey = nil
	}
	from, cluster, err := t.openSnapshotStore(ctx, flags.snapshotStoreFlags, name, policyKey)
	if err != nil {
		return err
	}
	if flags.outputFile != "" {
		if err = recovery.Export(ctx, from, cluster.key, flags.from, key, flags.outputFile); err == nil {
			fmt.Fprintf(t.out, "%s is intact. Wrote %s, which contains all Secrets of the cluster.\n", flags.from, flags.outputFile)
		}
		return err
	}
	result := "is intact, and the key opens it"
	if key == nil {
		result = "is intact; no key was tried"
	}
	return recovery.Verify(ctx, from, cluster.key, flags.from, key, func(name string) { fmt.Fprintf(t.out, "%s %s.\n", name, result) })
}
