// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// maxTogether limits the requests that one plan has open at a time.
const maxTogether = 16

// applyTogether sends a group of writes to a workload cluster at once. It returns how many precede the first failure.
func (r *reconciler) applyTogether(ctx context.Context, actions []plan.Action) (count int, err error) {
	errs := make([]error, len(actions))
	var group errgroup.Group
	group.SetLimit(maxTogether)
	for i, action := range actions {
		group.Go(func() error {
			errs[i] = r.applyAction(ctx, &objectState{}, action) // the state tracks only the management cluster
			countAction(r.name, action, errs[i])
			return errs[i]
		})
	}
	if group.Wait() == nil {
		return len(actions), nil
	}
	count = slices.IndexFunc(errs, func(err error) bool { return err != nil })
	return count, errs[count]
}
