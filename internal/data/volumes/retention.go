// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/client"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// applyRetention is the job of the action Prune. It also frees the data of snapshots that a user has removed with restic.
func (j *job) applyRetention(ctx context.Context) error {
	s, policy, err := j.openRepositories(ctx)
	if err != nil {
		return err
	} else if j.restoreIsOpen(ctx) {
		return errors.New("a restore may need an old backup of this cluster; try again after its end")
	}
	r := s.repositories[0]
	before, count := r.packs(ctx), 0
	if _, err := r.dir.Read(ctx, "config"); err != nil {
		j.result.Figures = []string{"it has no backups"}
		return ignoreMissing(err)
	}
	r.removeLeftovers(ctx)
	found, err := r.catalog(ctx, s.Password)
	// The backups of the claim's earlier volumes stay, and so does the newest of this one.
	isOwn := func(b volumetasks.Backup) bool { return b.Volume == j.Record.Volumes[0].Old.Name && !b.Replaced }
	if at := slices.IndexFunc(found.backups, isOwn); at >= 0 && err == nil {
		count, err = r.expire(ctx, found, found.backups[at], policy.Retention)
	}
	if err == nil {
		err = j.freeSpace(ctx, s)
	}
	if err == nil {
		err = r.syncDescriptions(ctx, s.Password)
	}
	j.result.Figures = []string{
		counted(int64(count), "backup") + " removed", fmt.Sprint(len(found.backups)-count, " kept"), volumes.Size(max(before.bytes-r.packs(ctx).bytes, 0)) + " freed",
	}
	return err
}

// afterBackup leaves all after a backup on request, which users make before they restore an old one.
func (j *job) afterBackup(ctx context.Context, s session, saved []volumetasks.Backup, retention etcdv1.Retention) error {
	expired, keepsAll := 0, !j.Scheduled || j.restoreIsOpen(ctx)
	for i, r := range s.repositories {
		r.removeLeftovers(ctx)
		if err := r.syncDescriptions(ctx, s.Password); err != nil {
			return err
		} else if keepsAll {
			continue
		}
		found, err := r.catalog(ctx, s.Password)
		if err != nil {
			return err
		}
		count, err := r.expire(ctx, found, saved[i], retention)
		expired += count
		if err != nil {
			return err
		}
	}
	if expired == 0 {
		return nil
	}
	return j.freeSpace(ctx, s)
}

// restoreIsOpen reports whether a task may need an old backup of the cluster.
func (j *job) restoreIsOpen(ctx context.Context) bool {
	tasks := &storagev1.VolumeTaskList{}
	return j.Objects.List(ctx, tasks, client.InNamespace(j.Owner.Namespace)) != nil || slices.ContainsFunc(tasks.Items, func(task storagev1.VolumeTask) bool {
		return task.Spec.Action == storagev1.Restore && cmp.Or(task.Spec.Restore.FromCluster, task.Spec.ClusterName) == j.Spec.ClusterName &&
			!volumetasks.RecordOf(&task).Step.Ended() && !volumetasks.IsWithdrawn(&task)
	})
}

// expire removes each snapshot first. No list shows a description alone, and syncDescriptions removes it.
func (r *repository) expire(ctx context.Context, found catalog, verified volumetasks.Backup, retention etcdv1.Retention) (count int, _ error) {
	r.dir.RemovePartial(ctx)
	for _, id := range volumetasks.Expired(found.backups, verified, retention) {
		if err := r.dir.Remove(ctx, "snapshots/"+id); err != nil {
			return count, err
		}
		if err := r.descriptions.Remove(ctx, id+".json"); err != nil {
			return count, err
		}
		count++
	}
	return count, nil
}

// freeSpace removes the data that no snapshot uses. restic writes before it removes, so in a full store the packs that are all unused go
// first. Then it repacks the others in rounds, which grow with the room that they make.
func (j *job) freeSpace(ctx context.Context, s session) error {
	const firstRound, maxRounds = 32 << 20, 100
	if err := j.prune(ctx, s, nil); !errors.Is(err, store.ErrFull) {
		return err
	}
	used := func() (bytes int64) {
		for _, r := range s.repositories {
			bytes += r.packs(ctx).bytes
		}
		return bytes
	}
	err := j.prune(ctx, s, new(int64(0)))
	for round, first, last := 0, used(), int64(math.MaxInt64); err == nil && round < maxRounds; round++ {
		now := used()
		if now >= last {
			break
		}
		last, err = now, j.prune(ctx, s, new(firstRound+max(first-now, 0)))
		if errors.Is(err, store.ErrFull) {
			j.result.Warning = "the store has no room to repack the data that is partly unused; free " + volumes.Size(firstRound) + " there, and prune again"
			return j.prune(ctx, s, new(int64(0)))
		}
	}
	return err
}

// prune holds the index only if nothing is repacked, because the old one would not find the repacked data.
func (j *job) prune(ctx context.Context, s session, maxRepack *int64) error {
	s.Verb, s.MaxRepack = "prune", maxRepack
	full := maxRepack != nil && *maxRepack == 0
	for _, r := range s.repositories {
		r.mayAdd, r.mayPrune, r.held = true, true, nil
		if full {
			r.held = &heldIndex{added: map[string][]byte{}}
		}
	}
	_, err := j.runOn(ctx, j.Record.Source.Machine, s)
	for _, r := range s.repositories {
		if full {
			err = cmp.Or(r.held.write(context.WithoutCancel(ctx), r.dir), err)
		}
	}
	return err
}

// heldIndex delays restic's changes of the index until its removal of packs has made room for them. If they are lost, the old index still
// finds all data of the snapshots. It also names packs that are gone, which fails the check of each backup until the next prune.
type heldIndex struct {
	mu      sync.Mutex
	bytes   int64
	added   map[string][]byte
	removed []string
}

func (h *heldIndex) add(name string, from io.Reader, size int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.bytes += size
	if h.bytes > maxFile/2 {
		return errors.New("the index of the repository is too large for a prune without room; enlarge the store")
	}
	content, err := io.ReadAll(from)
	if err == nil {
		h.added[name] = content
	}
	return err
}

func (h *heldIndex) remove(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.removed = append(h.removed, name)
}

func (h *heldIndex) write(ctx context.Context, dir store.Dir) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for name := range h.added {
		if err == nil {
			err = dir.Write(ctx, name, h.added[name])
		}
	}
	for _, name := range h.removed {
		if err == nil {
			err = dir.Remove(ctx, name)
		}
	}
	return err
}
