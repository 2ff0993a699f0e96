// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const defaultVerifyPercent, month = 30, 30 * 24 * time.Hour

func (j *job) publish(ctx context.Context) error {
	s, policy, err := j.openRepositories(ctx)
	if err == nil {
		err = j.check(ctx, s, ptr.Deref(policy.VerifyPercentPerMonth, defaultVerifyPercent))
	}
	if err != nil {
		return err
	}
	saved, err := j.list(ctx, s)
	if err != nil {
		return err
	}
	if err := j.afterBackup(ctx, s, saved, policy.Retention); err != nil {
		j.result.Warning = "old backups were not removed: " + err.Error()
	}
	return nil
}

// list gives each verified backup its description. Only the store decides whether a volume is new, because the management cluster may
// be from a backup.
func (j *job) list(ctx context.Context, s session) ([]volumetasks.Backup, error) {
	var earlier []volumetasks.Backup
	for _, r := range s.repositories {
		found, err := r.catalog(ctx, s.Password)
		if err != nil {
			return nil, err
		}
		earlier = append(earlier, found.backups...)
	}
	saved := volumetasks.BackupsOf(j.Record, earlier, j.Accepted)
	for i, r := range s.repositories {
		if err := r.publish(ctx, saved[i]); err != nil {
			return nil, err
		}
	}
	j.result.Earlier = map[string]volumes.Earlier{}
	for _, b := range saved {
		if b.Emptied {
			j.result.Earlier[b.Volume] = volumetasks.EarlierOf(slices.Concat(saved, earlier), volumes.Volume{Name: b.Volume, Claim: b.Claim})
		}
	}
	if saved[0].Provisional {
		j.result.Figures = []string{"provisional, because a volume is new or was emptied; restores still take the earlier backup"}
	} else if j.Accepted {
		j.result.Figures = []string{"restores now take this backup"}
	}
	return saved, nil
}

// check remembers a failure in the store, because the next sample would probably miss the damage.
func (j *job) check(ctx context.Context, s session, percentPerMonth int32) error {
	const marker, text = "check-failed", "Slipway reads all data until a check succeeds.\n"
	s.Verb, s.ReadAll = "check", j.Spec.Backup.VerifyAll || slices.ContainsFunc(s.repositories, func(r *repository) bool {
		_, err := r.dir.Read(ctx, marker)
		return err == nil
	})
	for _, r := range s.repositories {
		found, err := r.catalog(ctx, "")
		if err != nil {
			return err
		}
		last := j.Record.Saved // the files of a first backup have just been read back
		if at := slices.IndexFunc(found.backups, func(b volumetasks.Backup) bool { return b.Time.Before(j.Record.Saved) }); at >= 0 {
			last = found.backups[at].Time
		}
		s.Samples = append(s.Samples, sample(r.packs(ctx).count, percentPerMonth, last, j.Record.Saved))
	}
	_, err := j.runOn(ctx, j.Record.Source.Machine, s)
	damaged := reasonOf(err) == protocol.FailsCheck
	if damaged {
		err = fmt.Errorf("%w; after an interrupted prune, run `%s`, or else repair it with restic, or choose another folder or prefix", err, j.command("prune"))
	}
	for _, r := range s.repositories {
		if err == nil && s.ReadAll {
			_ = r.dir.Remove(ctx, marker) // it only costs time
		} else if damaged {
			err = errors.Join(err, r.dir.Write(ctx, marker, []byte(text)))
		}
	}
	return err
}

// sample returns the percentage to read for the time between two backups. restic reads whole packs and at least one, so a frequent schedule
// would read far more. Here the packs become due at fixed times, and most checks of a small repository read none.
func sample(packs int, percentPerMonth int32, last, now time.Time) float64 {
	due := func(at time.Time) float64 {
		return math.Floor(float64(at.Unix()) / month.Seconds() * float64(percentPerMonth) / 100 * float64(packs))
	}
	if count := due(now) - due(last); count > 0 {
		return min((count+0.5)/float64(packs)*100, 100) // restic rounds down
	}
	return 0
}

type packs struct {
	count int
	bytes int64
}

// packs counts none if the store fails, which the next call of restic reports.
func (r *repository) packs(ctx context.Context) (all packs) {
	sizes, _ := r.dir.Sizes(ctx, "data/")
	for _, size := range sizes {
		all.count, all.bytes = all.count+1, all.bytes+size
	}
	return all
}
