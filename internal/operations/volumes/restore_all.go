// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// RestoreAll restores the groups of Newest, a few at a time, and returns the failures of all. It sets ID and Together of the options.
// A claim with data stays as it is unless they have Overwrite, so a repetition does only the rest. done gets a sentence without its period for each result.
// Each claim is named either there or in the error.
func (t Tasks) RestoreAll(ctx context.Context, groups [][]volumetasks.Backup, options storagev1.RestoreOptions, done func(summary string)) error {
	earlier, err := t.list(ctx)
	if err != nil {
		return unfinished(Claims(slices.Concat(groups...)), err)
	}
	parts, restores, groupOf := make([]part, len(groups)), make([]groupRestore, len(groups)), map[string]int{}
	for i, group := range groups {
		restores[i] = groupRestore{group: group, options: options, earlier: earlier}
		parts[i] = part{name: strings.Join(Claims(group), ", "), run: restores[i].run}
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
	err = t.runAll(ctx, "Restoring", parts, done)
	var open []string
	for _, g := range restores {
		open = append(open, slices.DeleteFunc(Claims(g.group), func(claim string) bool { return slices.Contains(g.complete, claim) })...)
	}
	err = unfinished(open, err)
	if ctx.Err() == nil || !options.Overwrite {
		return withRepetition(ctx, err)
	}
	// The tasks that prove an overwrite are deleted after an hour, and the next backup has another ID.
	advice := "do not repeat the command, which could overwrite their claims again"
	var commands []string
	for i := range restores {
		commands = append(commands, restores[i].rest(t)...)
	}
	if len(commands) > 0 {
		advice += ". Restore the others with:\n  " + strings.Join(commands, "\n  ")
	}
	return fmt.Errorf("%w; %s", err, advice)
}

// unfinished puts the claims that have not returned before the causes, which may be nil.
func unfinished(claims []string, causes error) error {
	if causes == nil || len(claims) == 0 {
		return causes
	}
	return fmt.Errorf("the restore is not complete for %s:\n%w", strings.Join(claims, ", "), causes)
}

// groupRestore restores the claims of one group.
type groupRestore struct {
	group   []volumetasks.Backup
	options storagev1.RestoreOptions
	earlier []storagev1.VolumeTask
	// taken are the claims of the tasks that have begun, and complete the ones that are known to have their data.
	taken, complete []string
}

func (g *groupRestore) spec(t Tasks, i int) storagev1.VolumeTaskSpec {
	options := g.options
	options.ID, options.Together = g.group[i].ID, options.Overwrite && i == 0 && len(g.group[0].With) == len(g.group)-1
	claim := g.group[i].Claim
	return storagev1.VolumeTaskSpec{ClusterName: t.Cluster.Name, Action: storagev1.Restore, Claim: claim, ToMachine: t.Places[claim], Restore: options}
}

// run gives a task to each claim that none has taken along, so that it skips only the ones that were seen to have data.
func (g *groupRestore) run(ctx context.Context, t Tasks) (summaries []string, _ error) {
	var skipped []string
	for i, b := range g.group {
		if slices.Contains(g.taken, b.Claim) {
			continue
		}
		spec, refusal := g.spec(t, i), hasDataError{}
		summary, err := g.once(ctx, t, spec)
		// The data of a companion is no obstacle if it is from this backup, or if that claim has a newer one.
		if errors.As(err, &refusal) && (slices.Contains(g.taken, refusal.claim) || !slices.Contains(Claims(g.group), refusal.claim)) {
			spec.Restore.FromClaim = b.Claim // this leaves out all companions
			summary, err = g.once(ctx, t, spec)
		}
		switch {
		case err == nil:
			summaries, g.complete = append(summaries, summary), slices.Clone(g.taken)
		case !errors.As(err, &refusal):
			return summaries, err
		case refusal.claim == b.Claim:
			skipped = append(skipped, b.Claim)
		default:
			return summaries, errors.New(unfit([]string{b.Claim}, []string{refusal.claim}, t.togetherCommand(b, g.options.FromCluster)))
		}
	}
	if len(skipped) == 0 {
		return summaries, nil
	}
	// The application may have started since the plan.
	fresh, _, err := t.NewVolumes(ctx, slices.DeleteFunc(slices.Clone(g.group), func(b volumetasks.Backup) bool { return !slices.Contains(skipped, b.Claim) }))
	if err != nil {
		return summaries, err
	} else if len(fresh) > 0 {
		return summaries, t.NewVolumeError(fresh, g.group[0], g.options.FromCluster)
	}
	g.complete = append(g.complete, skipped...)
	return append(summaries, skippedNote(skipped)), nil
}

func unfit(lost, kept []string, command string) string {
	return fmt.Sprintf("%s was saved together with %s, which has data that would not fit the backup. To give that data up, run: %s",
		strings.Join(lost, ", "), strings.Join(kept, ", "), command)
}

func skippedNote(claims []string) string {
	return "Skipped " + strings.Join(claims, ", ") + ": the data is there, and only --overwrite replaces it"
}

// once does not repeat an overwrite, which would lose the writes since the first.
func (g *groupRestore) once(ctx context.Context, t Tasks, spec storagev1.VolumeTaskSpec) (string, error) {
	if task := g.overwritten(spec); task != nil {
		g.take(task)
		return fmt.Sprintf("Skipped %s: VolumeTask %s has restored this backup. Use `%s` to do that again", spec.Claim, task.Name, t.RestoreCommand(spec)), nil
	}
	task, err := t.start(ctx, spec)
	if err != nil {
		return "", err
	}
	summary, err := t.await(ctx, task)
	if !errors.As(err, new(hasDataError)) {
		g.take(task)
	}
	return summary, err
}

func (g *groupRestore) overwritten(spec storagev1.VolumeTaskSpec) *storagev1.VolumeTask {
	for i := range g.earlier {
		if task := &g.earlier[i]; spec.Restore.Overwrite && task.Spec == spec && volumetasks.RecordOf(task).Step == volumetasks.Succeeded {
			return task
		}
	}
	return nil
}

func (g *groupRestore) take(task *storagev1.VolumeTask) {
	record := volumetasks.RecordOf(task)
	g.taken = append(g.taken, task.Spec.Claim)
	if record.Step == volumetasks.Checking && task.Spec.Restore.Together {
		g.taken = Claims(g.group)
	}
	for _, volume := range record.Volumes {
		g.taken = append(g.taken, volume.Claim())
	}
}

// rest returns the commands for the claims that no task has taken.
func (g *groupRestore) rest(t Tasks) (commands []string) {
	for i, b := range g.group {
		spec := g.spec(t, i)
		if task := g.overwritten(spec); task != nil {
			g.take(task)
		}
		if slices.Contains(g.taken, b.Claim) {
			continue
		}
		commands = append(commands, t.RestoreCommand(spec))
		if spec.Restore.Together {
			break
		}
	}
	return commands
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
