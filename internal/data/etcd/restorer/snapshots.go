// SPDX-License-Identifier: Apache-2.0

package restorer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

// Unattended is false if the policy cannot be read.
func (o Operator) Unattended(ctx context.Context, cluster *clusterv1.Cluster) bool {
	policy, err := store.PolicyFor(ctx, o.Objects, cluster)
	return err == nil && policy != nil && policy.Spec.UnattendedRecovery
}

// open returns the store of a cluster and the keys of its policy. Keys that cannot be read are left out, because the user can pass one.
func (o Operator) open(ctx context.Context, cluster *clusterv1.Cluster) (*store.Store, []age.Identity, error) {
	policy, err := store.PolicyFor(ctx, o.Objects, cluster)
	if policy == nil {
		return nil, nil, cmp.Or(err, errors.New("no EtcdSnapshotPolicy selects the Cluster; if it has snapshots, create one that names their store"))
	}
	keys, _ := store.PolicyKey(ctx, o.Objects, policy)
	opened, err := store.Open(ctx, o.Objects, policy)
	return opened, keys, err
}

// FindSnapshot returns a snapshot that can run on a machine with this version and configuration; for an empty name the newest one.
func (o Operator) FindSnapshot(ctx context.Context, cluster *clusterv1.Cluster, name, version string, spec bootstrapv1.KubeadmConfigSpec,
) (restore.Snapshot, error) {
	from, keys, err := o.open(ctx, cluster)
	if err != nil {
		return restore.Snapshot{}, err
	}
	all, err := from.List(ctx, client.ObjectKeyFromObject(cluster))
	if err != nil {
		return restore.Snapshot{}, err
	}
	identity, err := store.ReadIdentity(ctx, o.Objects, cluster, spec)
	if err != nil {
		return restore.Snapshot{}, err
	}
	info, err := snapshots.Choose(all, name, cluster, identity)
	if err != nil {
		return restore.Snapshot{}, err
	}
	if mismatch := snapshots.Mismatch(info, version, identity, spec); mismatch != "" {
		return restore.Snapshot{}, errors.New(mismatch)
	}
	found := restore.Snapshot{Name: info.Name, Time: info.Time, KubernetesVersion: info.KubernetesVersion, Nodes: info.Nodes}
	if _, err := age.DecryptHeader(info.Header, keys...); err != nil {
		found.Header = info.Header
	}
	return found, nil
}

func (o Operator) fetchSnapshot(ctx context.Context, ref plan.Ref, name, path string) error {
	key, cluster, secret := client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, &clusterv1.Cluster{}, &corev1.Secret{}
	if err := o.Objects.Get(ctx, key, cluster); err != nil {
		return err
	}
	from, keys, err := o.open(ctx, cluster)
	if err != nil {
		return err
	}
	if err := o.Objects.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: restore.KeySecretName(ref.Name)}, secret); client.IgnoreNotFound(err) != nil {
		return err
	}
	if fileKey := secret.Data[name]; len(fileKey) > 0 {
		keys = []age.Identity{age.NewInjectedFileKeyIdentity(fileKey)}
	}
	if len(keys) == 0 {
		return fmt.Errorf("the key of snapshot %s is missing; repeat the command with --key and --again", name)
	}
	return writeFile(path, func(file io.Writer) error { return from.Read(ctx, key, name, file, keys...) })
}

// refuseOutdated detects a survivor whose member had stopped long before the others. A store that fails must not stop a restore.
func (o Operator) refuseOutdated(ctx context.Context, ref plan.Ref, revision int64) error {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	key, cluster := client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, &clusterv1.Cluster{}
	if err := o.Objects.Get(ctx, key, cluster); err != nil {
		return err
	}
	var all []snapshots.Info
	if from, _, err := o.open(ctx, cluster); err == nil {
		all, _ = from.List(ctx, key)
	}
	for _, info := range all {
		if info.ClusterUID == lifecycle.FirstUID(cluster) && info.Revision > revision {
			return fmt.Errorf("a snapshot is newer than all surviving databases; run slipway snapshot restore %s --again --from %s, "+
				"or take the Cluster out of its policy to accept the older data", ref.Name, info.Name)
		}
	}
	return nil
}

// verify builds a data directory and drops it, which also shows that the controllers have room for that.
func (o Operator) verify(ctx context.Context, verify restore.Verify) error {
	return inTemporaryFolder(verify.Cluster, func(folder string) error {
		member := etcdfiles.Member{Name: "check", PeerURL: "https://127.0.0.1:2380"}
		return o.build(ctx, restore.Install(verify), member, folder)
	})
}
