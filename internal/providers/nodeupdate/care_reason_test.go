// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"errors"
	"testing"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

func TestBusyHostHasItsOwnReason(t *testing.T) {
	for code, want := range map[int]bool{protocol.ExitBusy: true, 1: false} {
		var reasoned interface{ FailureReason() string }
		got := errors.As(withBusyReason(&access.ExitError{Code: code}), &reasoned) && reasoned.FailureReason() == hostcare.BusyReason
		if got != want {
			t.Errorf("exit code %d: busy is %t", code, got)
		}
	}
}
