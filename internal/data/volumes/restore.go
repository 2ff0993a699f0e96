// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (j *job) origin() (cluster types.NamespacedName, claim string) {
	return types.NamespacedName{Namespace: j.Owner.Namespace, Name: cmp.Or(j.Spec.Restore.FromCluster, j.Spec.ClusterName)},
		cmp.Or(j.Spec.Restore.FromClaim, j.Spec.Claim)
}

// findBackups finds the backup that a restore asks for, and the ones that were saved with it.
func (j *job) findBackups(ctx context.Context) error {
	cluster, claim := j.origin()
	from, s, err := j.findBackup(ctx, claim, j.Spec.Restore.ID)
	var others catalog
	if err == nil && from.Consistency != storagev1.ConsistencyNone {
		others, err = readCatalog(ctx, s.repositories[0].store, cluster, path.Dir(claim), s.Password)
	}
	if err != nil {
		return err
	}
	j.result.From = from
	for _, other := range others.backups {
		// A restore of many gives such a companion its last good backup instead.
		passedOver := other.Provisional && j.Spec.Restore.IfMissing
		savedWithIt := volumetasks.Together(from, other) && other.Claim != claim && !passedOver
		if savedWithIt && !slices.ContainsFunc(j.result.With, func(known volumetasks.Backup) bool { return known.Claim == other.Claim }) {
			j.result.With = append(j.result.With, other)
		}
	}
	for _, v := range j.Record.Volumes {
		j.result.Sizes = append(j.result.Sizes, j.result.BackupFor(j.Spec, v).Bytes)
	}
	return nil
}

// checkMissing fails if a restore that may overwrite nothing finds a folder.
func (j *job) checkMissing(ctx context.Context) error {
	folders := j.oldFolders()
	if !j.Spec.Restore.IfMissing || j.Record.Source.Machine == "" || len(folders) == 0 {
		return nil
	}
	missing, err := j.missing(ctx, j.Record.Source.Machine, folders)
	for _, v := range j.Record.Volumes {
		if at := slices.Index(folders, volumes.FolderOf(&v.Old)); err == nil && at >= 0 && !missing[at] {
			j.result.WithData = v.Claim()
			return fmt.Errorf("the claim %s has data on Machine %s; to give it up for the backup, run: %s", v.Claim(), j.Record.Source.Machine, j.overwriteCommand())
		}
	}
	return err
}

func (j *job) overwriteCommand() string {
	command, options := volumetasks.Command("restore", j.Owner.Namespace, j.Spec.ClusterName, j.Spec.Claim), j.Spec.Restore
	for _, flag := range [][2]string{{"--from-cluster", options.FromCluster}, {"--from", fmt.Sprintf("%.8s", options.ID)}} {
		if flag[1] != "" {
			command += shell.Command(" "+flag[0]+" %s", flag[1])
		}
	}
	if options.FromClaim != "" {
		return command + shell.Command(" --from-claim %s --overwrite", options.FromClaim)
	}
	return command + " --overwrite --together"
}

// findBackup returns the backup of a claim whose ID begins with a text, or else its default, and a session that can only read its repository.
func (j *job) findBackup(ctx context.Context, claim, id string) (none volumetasks.Backup, s session, _ error) {
	cluster, _ := j.origin()
	place, list, err := Find(ctx, j.Objects, cluster, claim)
	standard, _ := volumetasks.Default(list, claim)
	at := slices.IndexFunc(list, func(backup volumetasks.Backup) bool {
		return id == "" && backup.ID == standard.ID || len(id) >= 8 && strings.HasPrefix(backup.ID, id)
	})
	switch command := shell.Command("slipway volume backups %s -n %s", cluster.Name, cluster.Namespace); {
	case err != nil:
		return none, s, err
	case at < 0:
		return none, s, fmt.Errorf("%s has no %s of the claim %s in cluster %s; see: %s", place, strings.TrimSpace("backup "+id), claim, cluster.Name, command)
	case id == "" && volumetasks.IsDoubtful(list, standard):
		return none, s, fmt.Errorf("the claim %s has had several volumes, and the last may be empty; choose a backup for --from with: %s", claim, command)
	}
	opened, err := openRepository(place, cluster, claim)
	s.repositories = []*repository{opened}
	if err == nil {
		s.Password, err = j.password(ctx, cluster)
	}
	return list[at], s, err
}

// restore looks for the old folders again at its end, because their disk may have returned meanwhile.
func (j *job) restore(ctx context.Context) error {
	for _, v := range j.Record.Volumes {
		claim := v.Claim()
		if claim == j.Spec.Claim {
			_, claim = j.origin()
		}
		backup, s, err := j.findBackup(ctx, claim, cmp.Or(v.From, j.Record.From.ID))
		if err != nil {
			return err
		}
		before := j.result.Sent
		s.Verb, s.Folders, s.Snapshot, s.Last = "restore", []string{v.Folder}, backup.ID, true
		s.onReport = func(report protocol.VolumeReport) { j.progress(before + report.Done) }
		if _, err := j.runOn(ctx, j.Record.Target.Machine, s); err != nil {
			return err
		}
		j.result.Sent += backup.Bytes
	}
	return j.checkMissing(ctx)
}
