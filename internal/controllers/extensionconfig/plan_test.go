// SPDX-License-Identifier: Apache-2.0

package extensionconfig

import (
	"testing"
	"time"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, runtimev1.ExtensionConfigStatus]{
		Plan: Plan,
		Now:  func(s Snapshot) time.Time { return s.Now },
	})
}
