// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

func TestProblemsHaveReasons(t *testing.T) {
	failed := exec.Command("false").Run()
	for want, err := range map[protocol.VolumeReason]error{
		protocol.FailsCheck:  explain("check", failed, "a pack is damaged"),
		protocol.Interrupted: fmt.Errorf("receive: %w", treecopy.ErrInterrupted),
		"":                   explain("backup", failed, errFailsCheck.Error()),
	} {
		if got := reasonOf(err); got != want {
			t.Errorf("%v: got %q, want %q", err, got, want)
		}
	}
}
