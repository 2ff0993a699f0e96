// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// backupRetryInterval is the longest delay until a failed backup is repeated.
const backupRetryInterval = 10 * time.Minute

// NextBackup returns the time of the next backup; the zero time means now.
func (s State) NextBackup() time.Time {
	if s.Schedule == nil {
		return time.Time{}
	}
	every := time.Duration(s.Schedule.Every)
	if s.Result.Problem != "" {
		return s.Result.ProblemAt.Add(min(every, backupRetryInterval))
	}
	if s.Result.LastAt.IsZero() {
		return time.Time{}
	}
	return s.Result.lastRegular().Add(every)
}

func (r Result) lastIsEarly() bool { return !r.RegularAt.IsZero() }

func (r Result) lastRegular() time.Time {
	if r.lastIsEarly() {
		return r.RegularAt
	}
	return r.LastAt
}

// lacksKeys reports whether keys have changed since the last backup. After a failure, the next attempt is regular and comes soon.
func (s State) lacksKeys(keysChanged, now time.Time) bool {
	// Both times are whole seconds, so a change in the second of the backup may be missing.
	changedSince := !keysChanged.Before(s.Result.LastAt) && !keysChanged.After(now)
	return s.Schedule != nil && s.Result.Problem == "" && !keysChanged.IsZero() && changedSince
}

func (s State) isDue(now time.Time) bool {
	// After the clock was set back, the last backup may appear to be in the future.
	ahead := s.Result.LastAt.After(now.Add(time.Minute)) || s.Result.ProblemAt.After(now.Add(time.Minute))
	return s.Schedule != nil && (ahead || !now.Before(s.NextBackup()))
}

// lockSchedule waits for another backup of the schedule to finish. Closing the returned file releases
// the lock.
func lockSchedule(ctx context.Context, d datadir.Dir) (*os.File, error) {
	folder, err := os.Open(string(d))
	if err != nil {
		return nil, err
	}
	for {
		err := platform.TryLock(folder)
		if err == nil {
			return folder, nil
		}
		if errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, syscall.EINTR) {
			err = process.Sleep(ctx, 100*time.Millisecond)
		}
		if err != nil {
			_ = folder.Close()
			return nil, err
		}
	}
}

// RunScheduled creates the next backup if it is due. After it has verified the backup, it deletes
// the oldest ones. It saves the result for slipway status, and returns false if no backup was due.
//
// keysChanged is the result of LastKeyChange, or zero. Newer keys cause an early backup, which the next backup replaces, so that a
// series of new clusters does not push the regular ones out.
func RunScheduled(ctx context.Context, home, version string, now, keysChanged time.Time) (State, bool, error) {
	isWanted := func(state State) bool { return state.isDue(now) || state.lacksKeys(keysChanged, now) }
	dir, err := datadir.Open(home)
	if err != nil {
		return State{}, false, err
	}
	state, err := readBackupState(dir)
	if err != nil || !isWanted(state) {
		return state, false, err
	}
	// slipway up and slipway backup schedule may run this at the same time.
	lock, err := lockSchedule(ctx, dir)
	if err != nil {
		return state, false, err
	}
	defer func() { _ = lock.Close() }()
	if state, err = readBackupState(dir); err != nil || !isWanted(state) {
		return state, false, err
	}
	failure := runScheduledBackup(ctx, dir, &state, version, now)
	if ctx.Err() != nil {
		return state, false, ctx.Err()
	}
	state.Result.Problem, state.Result.ProblemAt = "", time.Time{}
	if failure != nil {
		state.Result.Problem, state.Result.ProblemAt = failure.Error(), now.UTC().Truncate(time.Second)
	}
	return state, true, errors.Join(failure, datadir.WriteJSON(dir.Path(datadir.BackupResultFile), state.Result))
}

func runScheduledBackup(ctx context.Context, d datadir.Dir, state *State, version string, now time.Time) error {
	schedule := state.Schedule
	recipients, err := backup.ParseRecipients(state.Recipients)
	if err != nil {
		return err
	}
	series := backup.Series{Folder: schedule.Folder, ID: schedule.Series}
	earlier, err := series.ListAll()
	if err != nil {
		return err
	}
	path, regularAt := series.Path(now), time.Time{}
	if isEarly := !state.isDue(now); isEarly {
		path, regularAt = series.EarlyPath(now), state.Result.lastRegular()
	}
	checked, keysChecked, missing := true, false, state.Result.MissingKeys // a backup without a check releases no earlier one
	size, err := Create(ctx, Options{DatabaseNotChecked: func() { checked = false }, Home: string(d), Path: path,
		Recipients: recipients, Version: version, Now: now,
		KeysChecked: func(found []MissingKeys) { keysChecked, missing = true, state.Result.withLastComplete(found, earlier) },
		BinariesDir: func(string) (string, error) { return "", errors.New("the management cluster has just stopped") }})
	if err != nil {
		return err
	}
	state.Result.Warning = ""
	if len(earlier) == 0 && state.Result.Last != "" {
		state.Result.Warning = fmt.Sprintf("the earlier backups are no longer in %s: check that the right file system is mounted there", schedule.Folder)
	}
	state.Result.Last, state.Result.LastAt, state.Result.LastSize = path, now.UTC().Truncate(time.Second), size
	state.Result.RegularAt, state.Result.KeysChecked, state.Result.MissingKeys = regularAt, keysChecked, missing
	return state.prune(series, path, checked)
}

// prune deletes no backups if the database of the newest one was not checked, because it may be
// damaged.
func (s *State) prune(series backup.Series, newest string, checked bool) error {
	if !checked {
		s.Result.Warning = "no old backups were deleted, because the disk of the data directory has no space to check the newest one: free some space"
	} else if err := s.deleteOld(series, filepath.Base(newest)); err != nil {
		return fmt.Errorf("the backup was created, but the old ones could not be deleted: %w", err)
	}
	kept, err := series.List()
	s.Result.Kept = len(kept)
	return err
}

// deleteOld deletes no regular backup for an early one.
func (s *State) deleteOld(series backup.Series, newest string) error {
	var spared []string
	for _, missing := range s.Result.MissingKeys {
		spared = append(spared, missing.Kept...)
	}
	if !s.Result.lastIsEarly() {
		if _, err := series.Prune(newest, s.Schedule.Keep, spared...); err != nil {
			return err
		}
	}
	return series.PruneEarly(newest, spared...)
}

// withLastComplete finds the last backup with the keys of each cluster. The schedule cannot read its earlier files, so if its last result
// does not identify that backup, all of them stay.
func (r Result) withLastComplete(found []MissingKeys, earlier []string) []MissingKeys {
	for i := range found {
		at := slices.IndexFunc(r.MissingKeys, func(before MissingKeys) bool { return before.Cluster == found[i].Cluster })
		var before MissingKeys
		if at >= 0 {
			before = r.MissingKeys[at]
		}
		kept := before.Kept
		switch last := filepath.Base(r.Last); {
		case at >= 0 && !slices.ContainsFunc(found[i].Secrets, func(name string) bool { return !slices.Contains(before.Secrets, name) }):
		case r.KeysChecked && slices.Contains(earlier, last): // it has the keys that are newly lost
			kept = append(slices.Clone(kept), last)
		default:
			kept = earlier
		}
		found[i].Kept = slices.DeleteFunc(slices.Clone(earlier), func(name string) bool { return !slices.Contains(kept, name) })
	}
	return found
}
