// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/utils/ptr"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// saveOld saves the folders that a restore has left, as a backup with Stop would. It follows the switch, so it adds nothing to the outage.
func (j *job) saveOld(ctx context.Context) error {
	missing, err := j.findOld(ctx)
	if err != nil {
		return err
	}
	folders := j.oldFolders()
	if at := slices.Index(missing, true); at >= 0 && j.Unready { // the disk may return together with the Node
		return fmt.Errorf("Machine %s is not ready, and lacks the folder %s; check that its disk is mounted", j.Record.Source.Machine, folders[at])
	}
	j.Record.Volumes = slices.DeleteFunc(slices.Clone(j.Record.Volumes), func(v volumetasks.Volume) bool {
		at := slices.Index(folders, volumes.FolderOf(&v.Old))
		return at < 0 || missing[at]
	})
	if len(j.Record.Volumes) == 0 {
		return nil
	}
	if j.Unready && !j.Record.Fenced { // it has begun to answer since the stop
		if err := j.fence(ctx); err != nil {
			return err
		}
	}
	j.Record.Consistency, j.Record.Saved, j.Record.Fenced = storagev1.ConsistencyStop, j.Record.Stopped, j.Record.Fenced || j.Unready
	disk, err := j.measure(ctx, j.Record.Source.Machine, j.oldFolders()...)
	if err == nil {
		err = j.backup(ctx)
	}
	if err != nil {
		return err
	}
	for i := range j.Record.Volumes {
		v := &j.Record.Volumes[i]
		v.Bytes, v.Backup = disk.Sizes[i], j.result.Backups[i]
		if i < len(j.result.Files) {
			v.Files = &j.result.Files[i]
		}
	}
	return j.publishOld(ctx)
}

// publishOld removes no backup. The next scheduled one applies the retention.
func (j *job) publishOld(ctx context.Context) error {
	s, policy, err := j.openRepositories(ctx)
	if err == nil {
		err = j.check(ctx, s, ptr.Deref(policy.VerifyPercentPerMonth, defaultVerifyPercent))
	}
	for i := 0; err == nil && i < len(s.repositories); i++ {
		saved := volumetasks.BackupOf(j.Record, j.Record.Volumes[i])
		saved.Provisional, saved.Replaced = true, true
		err = s.repositories[i].publish(ctx, saved)
		s.repositories[i].removeLeftovers(ctx)
		j.result.Figures = append(j.result.Figures, fmt.Sprintf("the replaced data of %s is in backup %.8s", saved.Claim, saved.ID))
	}
	return err
}
