// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestStalledReadEndsAtTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stalled := Await{Read: func(ctx context.Context) (string, clustertree.Tree, error) {
			select {
			case <-ctx.Done():
				return "", clustertree.Tree{}, ctx.Err()
			case <-time.After(time.Hour):
				return "", clustertree.Tree{}, errors.New("no answer")
			}
		}}
		deadline := time.Now().Add(10 * time.Second)
		if _, err := stalled.Run(t.Context(), deadline); err == nil || !time.Now().Equal(deadline) {
			t.Errorf("it ended %s after the deadline with: %v", time.Since(deadline), err)
		}
	})
}

func TestAChangeThatWaitsForTheRestOfItsCommitHasNotStarted(t *testing.T) {
	plans := []forecast.ControllerPlan{{Object: "Cluster default/demo", Reason: "WaitingForSettings", Message: "soon"}}
	if got := (Status{}).NotStarted(t.Context(), nil, treeOf(t, completeCluster).Cluster, plans); got != "Cluster default/demo: soon" {
		t.Errorf("got %q", got)
	}
}
