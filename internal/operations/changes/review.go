// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"errors"
)

// ErrDeclined means that the user has not approved a plan.
var ErrDeclined = errors.New("nothing was applied")

// Review connects a change with its user.
type Review struct {
	// Show presents a plan. An error ends the change.
	Show func(*Proposal) error
	// Ask returns the user's decision; nil if the user has approved every plan beforehand.
	Ask func(*Proposal) (bool, error)
	// Prepare runs between the approval and the writes.
	Prepare func(*Proposal) error
}

// maxPlans limits the plans for objects that keep changing.
const maxPlans = 5

// PlanAndApply applies the last plan that it has shown. An answer covers one plan, so it replaces an outdated plan only if it need not ask.
func (p Planner) PlanAndApply(ctx context.Context, writes []Write, notes []string, review Review) (*Proposal, error) {
	for attempt := 1; ; attempt++ {
		proposal, err := p.Plan(ctx, writes, notes...)
		if err != nil {
			return nil, err
		}
		if err := review.Show(proposal); err != nil || proposal.Changed() == 0 {
			return proposal, err
		}
		if review.Ask != nil {
			if approved, err := review.Ask(proposal); err != nil || !approved {
				return nil, cmp.Or(err, ErrDeclined)
			}
		}
		if err := review.Prepare(proposal); err != nil {
			return nil, err
		}
		if err := proposal.Apply(ctx); !errors.Is(err, ErrOutdated) || review.Ask != nil || attempt == maxPlans {
			return proposal, err
		}
	}
}
