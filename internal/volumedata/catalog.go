// SPDX-License-Identifier: Apache-2.0

package volumedata

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/etcddata/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Below the folder of a cluster, each claim has a repository, and a folder with a description for each backup.
const repositories, descriptions = "volumes", volumetasks.DescriptionsFolder

// maxBackups limits the requests of one list.
const maxBackups = 20000

// List returns the backups of a claim, or with an empty name of all, newest first. It leaves out damaged descriptions.
func List(ctx context.Context, from *store.Store, cluster types.NamespacedName, claim string) ([]volumetasks.Backup, error) {
	dir, err := from.Dir(cluster, strings.TrimSuffix(descriptions+"/"+claim, "/"))
	if err != nil {
		return nil, err
	}
	files, err := dir.Sizes(ctx, "")
	if err != nil || len(files) > maxBackups {
		return nil, cmp.Or(err, fmt.Errorf("%s has more than %d files; name a claim, or move old ones", dir, maxBackups))
	}
	list := make([]volumetasks.Backup, len(files))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(8)
	for i, name := range slices.Sorted(maps.Keys(files)) {
		reads.Go(func() error {
			text, err := dir.Read(ctx, name)
			// An editor may have added a byte order mark.
			if b := &list[i]; len(text) > 4096 || json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), b) != nil ||
				path.Join(claim, name) != b.Claim+"/"+b.ID+".json" {
				*b = volumetasks.Backup{}
			}
			return ignoreMissing(err)
		})
	}
	err = reads.Wait()
	slices.SortStableFunc(list, func(a, b volumetasks.Backup) int { return b.Time.Compare(a.Time) })
	return slices.DeleteFunc(list, func(b volumetasks.Backup) bool { return !isID(b.ID) }), err
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// policiesFor returns the policy of a Cluster if that has backups, and all policies of its namespace.
func policiesFor(ctx context.Context, reader client.Reader, key types.NamespacedName) (own *storagev1.VolumePolicy, all []storagev1.VolumePolicy, _ error) {
	list, cluster := &storagev1.VolumePolicyList{}, &clusterv1.Cluster{}
	err := cmp.Or(reader.List(ctx, list, client.InNamespace(key.Namespace)), client.IgnoreNotFound(reader.Get(ctx, key, cluster)))
	if own = volumetasks.PolicyOf(list.Items, cluster); own != nil && own.Spec.Backups == nil {
		own = nil
	}
	return own, list.Items, err
}

// Find is List for the store of a Cluster's policy. For a Cluster that is deleted or has none, it chooses the store with the newest backup.
func Find(ctx context.Context, reader client.Reader, cluster types.NamespacedName, claim string) (from *store.Store, list []volumetasks.Backup, failure error) {
	own, policies, failure := policiesFor(ctx, reader, cluster)
	if own != nil {
		policies = []storagev1.VolumePolicy{*own}
	}
	for _, policy := range policies {
		if policy.Spec.Backups == nil {
			continue
		}
		var found []volumetasks.Backup
		place, err := store.OpenFor(ctx, reader, storagev1.VolumePolicyKind, &policy, policy.Spec.Backups.Store)
		if err == nil {
			found, err = List(ctx, place, cluster, claim)
		}
		if failure = cmp.Or(failure, err); err == nil && (len(list) == 0 || len(found) > 0 && found[0].Time.After(list[0].Time)) {
			from, list = place, found
		}
	}
	if len(list) > 0 {
		return from, list, nil
	} else if from == nil && failure == nil {
		failure = errors.New(volumetasks.NoBackups(cluster.Name))
	}
	return from, nil, failure
}

// publish makes a draft a snapshot of the repository, and then describes it.
func (r *repository) publish(ctx context.Context, backup volumetasks.Backup) error {
	if !isID(backup.ID) {
		return fmt.Errorf("%.80q is not the ID of a backup", backup.ID)
	}
	snapshot, err := r.readSnapshot(ctx, backup.ID)
	if err == nil {
		err = r.dir.Put(ctx, "snapshots/"+backup.ID, bytes.NewReader(snapshot), int64(len(snapshot)))
	}
	text, encodeErr := json.MarshalIndent(backup, "", " ")
	if err := cmp.Or(err, encodeErr); err != nil {
		return err
	}
	return r.descriptions.Put(ctx, backup.ID+".json", bytes.NewReader(text), int64(len(text)))
}

// expire removes each description first, so that only whole backups are listed.
func (r *repository) expire(ctx context.Context, verified volumetasks.Backup, retention etcdv1.Retention) (count int, _ error) {
	list, err := List(ctx, r.store, r.cluster, verified.Claim)
	for _, id := range volumetasks.Expired(list, verified, retention) {
		if err == nil {
			err = r.descriptions.Remove(ctx, id+".json")
		}
		if count++; err == nil {
			err = r.dir.Remove(ctx, "snapshots/"+id)
		}
	}
	return count, err
}

func (r *repository) removeAll(ctx context.Context, below string) error {
	files, err := r.dir.Sizes(ctx, below)
	for name := range files {
		err = cmp.Or(err, r.dir.Remove(ctx, name))
	}
	return err
}

// removeLeftovers undoes an interrupted backup, and an interrupted creation of the repository, which restic would not repeat.
func (r *repository) removeLeftovers(ctx context.Context) {
	_ = r.removeAll(ctx, drafts) // a store that refuses removals is still of use
	if _, err := r.dir.Read(ctx, "config"); errors.Is(err, fs.ErrNotExist) {
		if data, err := r.dir.Sizes(ctx, "data/"); err == nil && len(data) == 0 {
			_ = r.removeAll(ctx, "keys/")
		}
	}
}
