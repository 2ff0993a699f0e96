// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"strconv"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const percent = 1 << 30

func TestCopyCrossesNoLimitOfKubelet(t *testing.T) {
	for free, want := range map[int64]float64{60: 17, 19: 17, 17: 16, 16: 15.5, 15: 15, 14: 10, 10: 10, 9: 1} {
		if kept := float64(free*percent-volumetasks.SafeRoom(free*percent, 100*percent)) / percent; kept != want {
			t.Errorf("of %d %% that are free, a copy leaves %v, want %v", free, kept, want)
		}
	}
}

// The name of a Machine is the free percentage of its disk, and the data needs 20.
func TestChooseTarget(t *testing.T) {
	for machines, want := range map[string]string{"32 50 60": "50", "25 dead 32 33": "32", "25 dead": ""} {
		got, err := chooseTarget(strings.Fields(machines), 20*percent, func(machine string) (protocol.VolumeReport, error) {
			free, err := strconv.ParseInt(machine, 10, 64)
			return protocol.VolumeReport{Free: free * percent, Capacity: 100 * percent}, err
		})
		if got != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %q (%v), want %q", machines, got, err, want)
		}
	}
}
