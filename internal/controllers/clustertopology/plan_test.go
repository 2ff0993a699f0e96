// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"slices"
	"testing"
	"time"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, Status]{
		Plan: Plan,
		Now:  func(s Snapshot) time.Time { return s.Now },
	})
}

func TestLaterAppliesLeaveTheFinalizerAsItIs(t *testing.T) {
	for _, has := range [][]string{nil, {controlplanev1.KubeadmControlPlaneFinalizer}} {
		existing := &controlplanev1.KubeadmControlPlane{}
		existing.Finalizers = append([]string{"example.com/other"}, has...)
		wanted := plan.IntentFor(controlplanev1.GroupVersion.WithKind("KubeadmControlPlane"), existing)
		if complete(existing, wanted); !slices.Equal(wanted.GetFinalizers(), has) {
			t.Errorf("for %v, the apply states %v", existing.Finalizers, wanted.GetFinalizers())
		}
	}
}
