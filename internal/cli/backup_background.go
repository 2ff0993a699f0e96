// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/operations"
)

// scheduleCheckInterval is the time between two checks for a due backup.
const scheduleCheckInterval = 20 * time.Second

// runBackupSchedule makes the scheduled backups until stop is called.
func (t *tool) runBackupSchedule(ctx context.Context, home string, api client.Reader, log logr.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		var keysChecked time.Time
		for ; ctx.Err() == nil; operations.Sleep(ctx, scheduleCheckInterval) {
			var keysChanged time.Time
			if state, _ := backups.ReadState(home); state.Schedule != nil && time.Since(keysChecked) >= backups.KeyCheckInterval {
				keysChecked = time.Now()
				keysChanged = lastKeyChange(ctx, api, log)
			}
			state, done, err := backups.RunScheduled(ctx, home, t.wiring.Version, t.now(), keysChanged)
			switch {
			case ctx.Err() != nil:
				return
			case err != nil:
				log.Error(err, "back up the management cluster")
			case done:
				log.Info("backed up the management cluster", "file", state.Result.Last, "size", state.Result.LastSize, "warning", state.Result.Warning)
				for _, missing := range state.Result.MissingKeys {
					log.Info("the backup is incomplete", "warning", missing.String())
				}
			}
		}
	})
	return func() { cancel(); running.Wait() }
}

// lastKeyChange returns the zero time after a failure, which must not delay a regular backup.
func lastKeyChange(ctx context.Context, api client.Reader, log logr.Logger) time.Time {
	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	changed, err := backups.LastKeyChange(limited, api)
	if err != nil && ctx.Err() == nil {
		log.Error(err, "look for new keys of clusters")
	}
	return changed
}
