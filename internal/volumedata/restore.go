// SPDX-License-Identifier: Apache-2.0

package volumedata

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/system/shell"
)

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
