// SPDX-License-Identifier: Apache-2.0

package volumes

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
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Below the folder of a cluster, each claim has a repository, and a folder with a description for each backup.
const repositories, descriptions = "volumes", volumetasks.DescriptionsFolder

// These limit the requests and the memory of one list.
const maxBackups, maxListBytes = 20000, 256 << 20

// catalog compares the descriptions with the snapshots, which users can remove and repair with restic.
type catalog struct {
	// backups are newest first, and include the repaired ones, which lack a description in the store. gone have no snapshot.
	backups, repaired, gone []volumetasks.Backup
}

// List returns the backups of a claim, or with an empty name of all, newest first. It leaves out damaged descriptions, and the snapshots
// that were repaired since the last backup or prune, which only Find can read.
func List(ctx context.Context, from *store.Store, cluster types.NamespacedName, claim string) ([]volumetasks.Backup, error) {
	found, err := readCatalog(ctx, from, cluster, claim, "")
	return found.backups, err
}

func (r *repository) catalog(ctx context.Context, password string) (catalog, error) {
	return readCatalog(ctx, r.store, r.cluster, r.claim, password)
}

// readCatalog reads the descriptions first, because they are written last.
func readCatalog(ctx context.Context, from *store.Store, cluster types.NamespacedName, claim, password string) (all catalog, _ error) {
	described, err := readDescriptions(ctx, from, cluster, claim)
	if err != nil {
		return all, err
	}
	parts := make([]catalog, len(described))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(8)
	for i, name := range slices.Sorted(maps.Keys(described)) {
		reads.Go(func() error {
			r, err := openRepository(from, cluster, name)
			if err == nil {
				parts[i], err = r.compare(ctx, described[name], password)
			}
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return all, err
	}
	for _, part := range parts {
		all.backups, all.repaired, all.gone = append(all.backups, part.backups...), append(all.repaired, part.repaired...), append(all.gone, part.gone...)
	}
	// A repair can leave the damaged snapshot beside its own.
	slices.SortStableFunc(all.backups, func(a, b volumetasks.Backup) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Claim, b.Claim), cmp.Compare(strconv.FormatBool(b.Repaired), strconv.FormatBool(a.Repaired)))
	})
	return all, nil
}

func (r *repository) compare(ctx context.Context, described []volumetasks.Backup, password string) (c catalog, _ error) {
	snapshots, err := r.dir.Sizes(ctx, "snapshots/")
	for _, b := range described {
		if _, found := snapshots["snapshots/"+b.ID]; found {
			c.backups = append(c.backups, b)
		} else {
			c.gone = append(c.gone, b)
		}
		delete(snapshots, "snapshots/"+b.ID)
	}
	var others []string
	for _, name := range slices.Sorted(maps.Keys(snapshots)) {
		if id := strings.TrimPrefix(name, "snapshots/"); isID(id) {
			others = append(others, id)
		}
	}
	if len(others) > 0 && password != "" {
		c.repaired, err = r.describeRepaired(ctx, password, others, c)
		c.backups = append(c.backups, c.repaired...)
	}
	return c, err
}

// readDescriptions returns them by claim.
func readDescriptions(ctx context.Context, from *store.Store, cluster types.NamespacedName, claim string) (map[string][]volumetasks.Backup, error) {
	dir, err := from.Dir(cluster, strings.TrimSuffix(descriptions+"/"+claim, "/"))
	if err != nil {
		return nil, err
	}
	files, err := dir.Sizes(ctx, "")
	if err != nil || len(files) > maxBackups {
		return nil, cmp.Or(err, fmt.Errorf("%s has more than %d files; name a claim, or move old ones", dir, maxBackups))
	}
	var total atomic.Int64
	list := make([]volumetasks.Backup, len(files))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(8)
	for i, name := range slices.Sorted(maps.Keys(files)) {
		reads.Go(func() error {
			text, err := dir.Read(ctx, name)
			if total.Add(int64(len(text)+64*bytes.Count(text, []byte(",")))) > maxListBytes {
				return fmt.Errorf("the files in %s are too large for one list; name a claim, or move old ones", dir)
			}
			// An editor may have added a byte order mark.
			if b := &list[i]; json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), b) != nil || path.Join(claim, name) != b.Claim+"/"+b.ID+".json" {
				*b = volumetasks.Backup{}
			}
			return ignoreMissing(err)
		})
	}
	err = reads.Wait()
	byClaim := map[string][]volumetasks.Backup{}
	for _, b := range list {
		if isID(b.ID) {
			byClaim[b.Claim] = append(byClaim[b.Claim], b)
		}
	}
	return byClaim, err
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
	own = volumetasks.PolicyOf(list.Items, cluster)
	if own != nil && own.Spec.Backups == nil {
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
	// Without the key, a list only lacks the snapshots that were just repaired.
	password, _ := readPassword(ctx, reader, cluster)
	for _, policy := range policies {
		if policy.Spec.Backups == nil {
			continue
		}
		var read catalog
		place, err := store.OpenFor(ctx, reader, storagev1.VolumePolicyKind, &policy, policy.Spec.Backups.Store)
		if err == nil {
			read, err = readCatalog(ctx, place, cluster, claim, password)
		}
		found := read.backups
		failure = cmp.Or(failure, err)
		if err == nil && (len(list) == 0 || len(found) > 0 && found[0].Time.After(list[0].Time)) {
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
		err = r.dir.Write(ctx, "snapshots/"+backup.ID, snapshot)
	}
	if err != nil {
		return err
	}
	return r.describe(ctx, backup)
}

func (r *repository) describe(ctx context.Context, backup volumetasks.Backup) error {
	text, err := json.MarshalIndent(backup, "", " ")
	if err != nil {
		return err
	}
	return r.descriptions.Write(ctx, backup.ID+".json", text)
}

// syncDescriptions makes the descriptions in the store follow the snapshots.
func (r *repository) syncDescriptions(ctx context.Context, password string) error {
	found, err := r.catalog(ctx, password)
	for _, backup := range found.repaired {
		err = cmp.Or(err, r.describe(ctx, backup))
	}
	for _, backup := range found.gone {
		if err == nil {
			err = r.descriptions.Remove(ctx, backup.ID+".json")
		}
	}
	return err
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
