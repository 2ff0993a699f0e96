// SPDX-License-Identifier: Apache-2.0

package localvolumes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// emptyBytes is the size of an empty folder.
const emptyBytes = 4096

// Newest returns the newest backup of each claim, in the groups that were saved together, newest first. It passes over the backups of
// empty volumes that have replaced ones with data, as after a loss.
func Newest(list []volumetasks.Backup) (groups [][]volumetasks.Backup) {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b volumetasks.Backup) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Claim, b.Claim))
	})
	volumetasks.FillWith(list)
	chosen := map[string]bool{}
	for i, b := range list {
		if chosen[b.Claim] || isEmptySuccessor(list, i) {
			continue
		}
		chosen[b.Claim] = true
		if at := slices.IndexFunc(groups, func(group []volumetasks.Backup) bool { return volumetasks.Together(group[0], b) }); at >= 0 {
			groups[at] = append(groups[at], b)
		} else {
			groups = append(groups, []volumetasks.Backup{b})
		}
	}
	return groups
}

// isEmptySuccessor is false for an empty claim in a group with data, which must stay whole.
func isEmptySuccessor(list []volumetasks.Backup, i int) bool {
	b := list[i]
	return b.Bytes <= emptyBytes &&
		slices.ContainsFunc(list[i:], func(old volumetasks.Backup) bool {
			return old.Claim == b.Claim && old.Volume != b.Volume && old.Bytes > emptyBytes
		}) &&
		!slices.ContainsFunc(list, func(other volumetasks.Backup) bool { return other.Bytes > emptyBytes && volumetasks.Together(b, other) })
}

// Claims returns the names of the claims of backups.
func Claims(list []volumetasks.Backup) (claims []string) {
	for _, b := range list {
		claims = append(claims, b.Claim)
	}
	return claims
}

// RestoreAll restores the groups of Newest, a few at a time, and returns the failures of all. It sets ID and Together of the options.
// A claim with data stays as it is unless they have Overwrite, so a repetition does only the rest. done gets a sentence without its period for each result.
func (t Tasks) RestoreAll(ctx context.Context, groups [][]volumetasks.Backup, options storagev1.RestoreOptions, done func(summary string)) error {
	earlier, err := t.list(ctx)
	if err != nil {
		return err
	}
	parts, groupOf := make([]part, len(groups)), map[string]int{}
	for i, group := range groups {
		parts[i] = part{name: strings.Join(Claims(group), ", "), run: func(ctx context.Context, t Tasks) ([]string, error) {
			return t.restoreGroup(ctx, group, options, earlier)
		}}
		// A task also restores the companions that have no volume. One with a newer backup must have got that by then.
		for _, claim := range group[0].With {
			if newer, found := groupOf[claim]; found {
				parts[i].after = append(parts[i].after, newer)
			}
		}
		for _, b := range group {
			groupOf[b.Claim], parts[i].bytes = i, parts[i].bytes+b.Bytes
		}
	}
	return t.runAll(ctx, "Restoring", parts, done)
}

func (t Tasks) restoreGroup(
	ctx context.Context, group []volumetasks.Backup, options storagev1.RestoreOptions, earlier []storagev1.VolumeTask,
) (summaries []string, _ error) {
	whole := len(group[0].With) == len(group)-1
	options.Together = options.Overwrite && whole
	for _, b := range group {
		options.ID = b.ID
		spec := storagev1.VolumeTaskSpec{ClusterName: t.Cluster.Name, Action: storagev1.Restore, Claim: b.Claim, Restore: options}
		summary, err := t.restoreOnce(ctx, spec, earlier)
		// The data may be that of a companion with a newer backup. A claim without a volume returns in spite of it.
		if spec.Restore.IfMissing = false; errors.As(err, new(hasDataError)) && options.IfMissing && !whole {
			summary, err = t.Run(ctx, spec)
		}
		if errors.As(err, new(hasDataError)) {
			return []string{fmt.Sprintf("Skipped %s: %s", strings.Join(Claims(group), ", "), err)}, nil
		} else if err != nil {
			return summaries, err
		}
		if summaries = append(summaries, summary); options.Together || !options.Overwrite { // the task has taken the others along
			break
		}
	}
	return summaries, nil
}

// restoreOnce does not repeat an overwrite, which would lose the writes since the first.
func (t Tasks) restoreOnce(ctx context.Context, spec storagev1.VolumeTaskSpec, earlier []storagev1.VolumeTask) (string, error) {
	at := slices.IndexFunc(earlier, func(task storagev1.VolumeTask) bool {
		return task.Spec == spec && volumetasks.RecordOf(&task).Step == volumetasks.Succeeded
	})
	if at < 0 || !spec.Restore.Overwrite {
		return t.Run(ctx, spec)
	}
	return fmt.Sprintf("Skipped %s: VolumeTask %s has restored this backup. Use `%s` to do that again", spec.Claim, earlier[at].Name, t.RestoreCommand(spec)), nil
}

// RestoreCommand returns the command for a spec.
func (t Tasks) RestoreCommand(spec storagev1.VolumeTaskSpec) string {
	command, options := t.command("restore", spec.Claim), spec.Restore
	for _, flag := range [][2]string{
		{"--from-cluster", options.FromCluster}, {"--from-claim", options.FromClaim}, {"--from", fmt.Sprintf("%.8s", options.ID)}, {"--to", spec.ToMachine},
	} {
		if flag[1] != "" {
			command += shell.Command(" "+flag[0]+" %s", flag[1])
		}
	}
	if options.Overwrite {
		command += " --overwrite"
	}
	if options.Together {
		command += " --together"
	}
	return command
}
