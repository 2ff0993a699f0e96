// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/inplace"
)

// watchUpdates logs the steps of updates in place, and fails the test if two control planes restart at once. The result ends the watch,
// and returns the control planes that have restarted.
func (w *workloadCluster) watchUpdates(t *testing.T) (stop func() []string) {
	var restarted []string
	var watching sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(watching.Wait)
	watching.Go(func() {
		start, steps, reported := time.Now(), map[string]inplace.Step{}, false
		for ; ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
			all, _ := w.listMachines(ctx) // the next list may succeed, and a watch that has seen nothing returns no names
			var restarting []string
			for _, machine := range all {
				record := inplace.RecordOf(&machine)
				if record.Step != steps[machine.Name] {
					steps[machine.Name] = record.Step
					logf(t, "%5.1f s %s: %s %s", time.Since(start).Seconds(), machine.Name, record.Step, record.Problem)
				}
				if record.Restarts() && isControlPlaneMachine(machine) {
					restarting = append(restarting, machine.Name)
				}
			}
			if restarted = append(restarted, restarting...); len(restarting) > 1 && !reported {
				reported = true
				t.Errorf("the control planes %v restart at once", restarting)
			}
		}
	})
	return func() []string {
		cancel()
		watching.Wait()
		slices.Sort(restarted)
		return slices.Compact(restarted)
	}
}
