// SPDX-License-Identifier: Apache-2.0

package rebooting

import (
	"cmp"
	"fmt"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/drains"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
)

// blockGrace is the time for which a block must last to end a wait. The Machine's controller sees a corrected budget within 20 seconds.
const blockGrace = 30 * time.Second

// BlockedDrain ends the wait for a drain that needs a user.
type BlockedDrain struct{ since time.Time }

// Check returns an error with the choices if the drain of one of the Machines has been blocked in each call for some time.
func (b *BlockedDrain) Check(now time.Time, awaited ...*clusterv1.Machine) error {
	for _, machine := range awaited {
		for _, outcome := range outcomes.In(machine.Status.Conditions) {
			if outcome.Reason != drains.BlockedReason {
				continue
			}
			b.since = cmp.Or(b.since, now)
			if now.Sub(b.since) < blockGrace {
				return nil
			}
			return fmt.Errorf("Machine %s is blocked, and continues when the cause is gone: %s", machine.Name, outcome.Message)
		}
	}
	b.since = time.Time{}
	return nil
}
