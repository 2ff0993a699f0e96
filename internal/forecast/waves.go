// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

// runWaves lets the controller of a class or chart choose each wave. complete assumes that the wave succeeds, and reports whether it changed anything.
func (s *Simulator) runWaves(ctx context.Context, stepper *engine.Stepper, owner types.NamespacedName, complete func(wave int) bool) (plan.Outcome, error) {
	for wave := 0; ; wave++ {
		if outcome, err := s.reconcileUntilIdle(ctx, stepper, owner); err != nil || !complete(wave) {
			return outcome, err
		}
	}
}

// skipToProof assumes that a wave stays healthy for a time that is longer than the simulation waits.
func (s *Simulator) skipToProof() bool {
	var next time.Time
	for _, last := range s.reconciles {
		if last.result.Outcome.Reason == waves.ProvingReason {
			next = plan.Earliest(next, last.due)
		}
	}
	if !next.IsZero() {
		s.now = slices.MaxFunc([]time.Time{next, s.now.Add(maxIdle)}, time.Time.Compare)
	}
	return !next.IsZero()
}

// reconcileUntilIdle reconciles one object until its plan has no actions, and its last wave has been healthy for long enough.
func (s *Simulator) reconcileUntilIdle(ctx context.Context, stepper *engine.Stepper, key types.NamespacedName) (plan.Outcome, error) {
	for range maxRounds {
		if err := ctx.Err(); err != nil {
			return plan.Outcome{}, err
		}
		s.reads, s.now = s.reads[:0], s.now.Add(defaultRoundDuration)
		result, err := stepper.Reconcile(ctx, key)
		if err == nil && result.Outcome.Reason == waves.ProvingReason {
			s.now = s.now.Add(max(result.RequeueAfter, maxIdle))
		} else if err != nil || len(result.Planned) == 0 {
			return result.Outcome, err
		}
	}
	return plan.Outcome{}, fmt.Errorf("%s %s does not settle", stepper.Kind().Kind, key)
}
