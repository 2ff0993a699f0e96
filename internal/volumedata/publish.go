// SPDX-License-Identifier: Apache-2.0

package volumedata

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func (j *job) publish(ctx context.Context) error {
	s, policy, err := j.openRepositories(ctx)
	if err == nil {
		err = j.check(ctx, s)
	}
	for i, r := range s.repositories {
		if err == nil {
			err = r.publish(ctx, volumetasks.BackupOf(j.Record, j.Record.Volumes[i]))
		}
	}
	if err != nil {
		return err
	}
	if err := j.prune(ctx, s, policy.Retention); err != nil {
		j.result.Warning = "old backups were not removed: " + err.Error()
	}
	return nil
}

// check remembers a failure in the store, because the next sample would probably miss the damage.
func (j *job) check(ctx context.Context, s session) error {
	const marker, text = "check-failed", "Slipway reads all data until a check succeeds.\n"
	s.Verb, s.ReadAll = "check", j.Spec.Backup.VerifyAll || slices.ContainsFunc(s.repositories, func(r *repository) bool {
		_, err := r.dir.Read(ctx, marker)
		return err == nil
	})
	_, err := j.runOn(ctx, j.Record.Source.Machine, s)
	for _, r := range s.repositories {
		if err == nil && s.ReadAll {
			_ = r.dir.Remove(ctx, marker) // it only costs time
		} else if err != nil && strings.Contains(err.Error(), protocol.FailsCheck) {
			err = errors.Join(err, r.dir.Put(ctx, marker, strings.NewReader(text), int64(len(text))))
		}
	}
	return err
}

// prune leaves all after a backup on request, which users make before they restore an old one.
func (j *job) prune(ctx context.Context, s session, retention etcdv1.Retention) error {
	expired, keepsAll := 0, !j.Scheduled || j.restoreIsOpen(ctx)
	for i, r := range s.repositories {
		if r.removeLeftovers(ctx); keepsAll {
			continue
		}
		count, err := r.expire(ctx, volumetasks.BackupOf(j.Record, j.Record.Volumes[i]), retention)
		if expired += count; err != nil {
			return err
		}
		r.mayAdd, r.mayPrune = true, true
		r.dir.RemovePartial(ctx)
	}
	if expired == 0 {
		return nil
	}
	s.Verb = "prune"
	_, err := j.runOn(ctx, j.Record.Source.Machine, s)
	return err
}

// restoreIsOpen reports whether a task may need an old backup of the cluster.
func (j *job) restoreIsOpen(ctx context.Context) bool {
	tasks := &storagev1.VolumeTaskList{}
	return j.Objects.List(ctx, tasks, client.InNamespace(j.Owner.Namespace)) != nil || slices.ContainsFunc(tasks.Items, func(task storagev1.VolumeTask) bool {
		return task.Spec.Action == storagev1.Restore && cmp.Or(task.Spec.Restore.FromCluster, task.Spec.ClusterName) == j.Spec.ClusterName &&
			!volumetasks.RecordOf(&task).Step.Ended()
	})
}
