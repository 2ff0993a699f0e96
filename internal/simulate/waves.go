// SPDX-License-Identifier: Apache-2.0

package simulate

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// runWaves lets the controller of a class or chart choose each wave. complete assumes that the wave succeeds, and reports whether it changed anything.
func (s *Simulator) runWaves(ctx context.Context, stepper *engine.Stepper, owner types.NamespacedName, complete func(wave int) bool) (plan.Outcome, error) {
	for wave := 0; ; wave++ {
		if outcome, err := s.reconcileUntilIdle(ctx, stepper, owner); err != nil || !complete(wave) {
			return outcome, err
		}
	}
}

// reconcileUntilIdle reconciles one object until its plan has no actions.
func (s *Simulator) reconcileUntilIdle(ctx context.Context, stepper *engine.Stepper, key types.NamespacedName) (plan.Outcome, error) {
	for range maxRounds {
		if err := ctx.Err(); err != nil {
			return plan.Outcome{}, err
		}
		s.reads, s.now = s.reads[:0], s.now.Add(defaultRoundDuration)
		if result, err := stepper.Reconcile(ctx, key); err != nil || len(result.Planned) == 0 {
			return result.Outcome, err
		}
	}
	return plan.Outcome{}, fmt.Errorf("%s %s does not settle", stepper.Kind().Kind, key)
}
