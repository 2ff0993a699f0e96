// SPDX-License-Identifier: Apache-2.0

package helmreleaseproxy

import (
	"testing"
	"time"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, helmv1.HelmReleaseProxyStatus]{Plan: Plan, Now: func(s Snapshot) time.Time { return s.Now }})
}
