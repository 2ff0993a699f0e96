// SPDX-License-Identifier: Apache-2.0

package volumedata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/etcddata/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (j *job) password(ctx context.Context, cluster types.NamespacedName) (string, error) {
	secret := &corev1.Secret{}
	err := j.Objects.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: volumetasks.KeyName(cluster.Name)}, secret)
	// Files add line ends and byte order marks.
	password := strings.Trim(string(secret.Data[volumetasks.KeyEntry]), " \t\r\n\ufeff")
	if client.IgnoreNotFound(err) == nil && password == "" {
		err = errors.New(volumetasks.MissingKey(cluster.Name))
	}
	return password, err
}

// openRepositories returns a session with the repositories of the task's claims.
func (j *job) openRepositories(ctx context.Context) (s session, _ *storagev1.Backups, _ error) {
	policy, _, err := policiesFor(ctx, j.Objects, j.cluster())
	if err != nil || policy == nil {
		return s, nil, cmp.Or(err, errors.New(volumetasks.NoBackups(j.Spec.ClusterName)))
	}
	place, err := store.OpenFor(ctx, j.Objects, storagev1.VolumePolicyKind, policy, policy.Spec.Backups.Store)
	if err != nil {
		return s, nil, err
	}
	for _, v := range j.Record.Volumes {
		opened, err := openRepository(place, j.cluster(), v.Claim())
		if err != nil {
			return s, nil, err
		}
		s.repositories = append(s.repositories, opened)
	}
	s.Folders = j.oldFolders()
	s.Password, err = j.password(ctx, j.cluster())
	return s, policy.Spec.Backups, err
}

func (j *job) backup(ctx context.Context) error {
	s, _, err := j.openRepositories(ctx)
	if err != nil {
		return err
	}
	s.Verb, s.Tag, s.Last = "backup", "consistency="+string(j.Record.Consistency), j.Verb == volumetasks.LastPass
	s.Stopped = s.Last && j.Record.Consistency == storagev1.ConsistencyStop
	s.Container, s.Before, s.After = j.Container, j.Commands.Before, j.Commands.After
	s.onReport = func(report protocol.VolumeReport) { j.progress(report.Done) }
	for _, r := range s.repositories {
		if r.mayAdd = true; !s.Last || j.Record.Consistency == storagev1.ConsistencyNone {
			r.removeLeftovers(ctx)
		}
	}
	report, err := j.runOn(ctx, j.Record.Source.Machine, s)
	if err == nil && (len(report.Snapshots) != len(s.Folders) || slices.ContainsFunc(report.Snapshots, func(id string) bool { return !isID(id) })) {
		err = fmt.Errorf("Machine %s reports no backup", j.Record.Source.Machine)
	}
	j.result.Backups, j.result.Sent = report.Snapshots, report.Sent
	return err
}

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

// findBackup returns the newest backup whose ID begins with a text, and a session that can only read its repository.
func (j *job) findBackup(ctx context.Context, id string) (none volumetasks.Backup, s session, _ error) {
	cluster := types.NamespacedName{Namespace: j.Owner.Namespace, Name: cmp.Or(j.Spec.Restore.FromCluster, j.Spec.ClusterName)}
	claim := cmp.Or(j.Spec.Restore.FromClaim, j.Spec.Claim)
	place, list, err := Find(ctx, j.Objects, cluster, claim)
	at := slices.IndexFunc(list, func(backup volumetasks.Backup) bool {
		return id == "" || len(id) >= 8 && strings.HasPrefix(backup.ID, id)
	})
	switch command := shell.Command("slipway volume backups %s -n %s", cluster.Name, cluster.Namespace); {
	case err != nil:
		return none, s, err
	case at < 0:
		return none, s, fmt.Errorf("%s has no %s of the claim %s in cluster %s; see: %s", place, strings.TrimSpace("backup "+id), claim, cluster.Name, command)
	case id == "" && slices.ContainsFunc(list, func(backup volumetasks.Backup) bool { return backup.Volume != list[0].Volume }):
		return none, s, fmt.Errorf("the claim %s has had several volumes, and the last may be empty; choose a backup for --from with: %s", claim, command)
	}
	opened, err := openRepository(place, cluster, claim)
	if s.repositories = []*repository{opened}; err == nil {
		s.Password, err = j.password(ctx, cluster)
	}
	return list[at], s, err
}

func (j *job) restore(ctx context.Context) error {
	backup, s, err := j.findBackup(ctx, j.Record.From.ID)
	if err != nil {
		return err
	}
	s.Verb, s.Folders, s.Snapshot, s.Last = "restore", j.newFolders(), backup.ID, true
	s.onReport = func(report protocol.VolumeReport) { j.progress(report.Done) }
	_, err = j.runOn(ctx, j.Record.Target.Machine, s)
	j.result.Sent = backup.Bytes
	return err
}
