// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// ErrDeclined means that the user has not approved a plan.
var ErrDeclined = errors.New("nothing was applied")

// Review connects a change with its user.
type Review struct {
	// Show presents a plan. An error ends the change.
	Show func(*Proposal) error
	// Ask returns the user's decision; nil if the user has approved every plan beforehand.
	Ask func(*Proposal) (bool, error)
	// ReadTree reads a cluster whose control plane gets another version.
	ReadTree func(client.ObjectKey) (clustertree.Tree, error)
	// Prepare runs between the approval and the writes.
	Prepare func(*Proposal) error
}

// maxPlans limits the plans for objects that keep changing.
const maxPlans = 5

// PlanAndApply applies the last plan that it has shown. An answer covers one plan, so it replaces an outdated plan only if it need not ask.
func (p Planner) PlanAndApply(ctx context.Context, writes []Write, notes []string, review Review) (*Proposal, error) {
	var earlier *Proposal
	for attempt := 1; ; attempt++ {
		proposal, err := p.Plan(ctx, writes, notes...)
		if err == nil && earlier != nil {
			err = proposal.keepsChangesSince(earlier)
		}
		if err != nil {
			return nil, err
		}
		if err := review.Show(proposal); err != nil || proposal.Changed() == 0 {
			return proposal, err
		}
		if err := proposal.checkVersions(review.ReadTree); err != nil {
			return nil, err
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
		earlier = proposal
	}
}

// keepsChangesSince fails if the writes would undo a change that was made after an earlier plan of the same writes.
func (p *Proposal) keepsChangesSince(earlier *Proposal) error {
	for i, result := range p.results {
		then, own := earlier.results[i].Before, forecast.Diff(result.Before, result.After)
		if !own.Any() || then == nil && result.Before == nil {
			continue
		}
		if then == nil || result.Before == nil || then.GetUID() != result.Before.GetUID() {
			return outdated(p.writes[i].String())
		}
		for _, other := range forecast.Diff(then, result.Before).Fields {
			for _, field := range own.Fields {
				if strings.HasPrefix(field.Path, other.Path) || strings.HasPrefix(other.Path, field.Path) {
					return outdated(p.writes[i].String())
				}
			}
		}
	}
	return nil
}
