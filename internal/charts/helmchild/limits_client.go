// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package helmchild

import (
	"github.com/slipway-project/slipway/internal/charts/runner"
)

// Only slipway plan runs Helm on these systems. It has watchMemory and the parent's deadline.
func limitProcess(runner.Limits) error { return nil }
