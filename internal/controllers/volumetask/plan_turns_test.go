// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"testing"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

func TestPolicyStopsFewApplicationsAtOnce(t *testing.T) {
	const waits, stops = "waiting for the stops of other", "its next step is Stopping"
	r := runningAt(t, volumetasks.Copying)
	r.Job = volumetasks.Job{Verb: volumetasks.FirstPass, Ended: r.Now}
	r.Others = map[string]Other{"1": {Name: "z", Down: r.Now}, "2": {Name: "0", Copied: r.Now}}
	r.expect(t, stops)
	r.Task.Labels = map[string]string{volumetasks.CreatorLabel: volumetasks.ByPolicy}
	r.expect(t, waits)
	for _, other := range []Other{{Name: "zz", Copied: r.Now}, {Name: "0", Copied: r.Now.Add(-preparedFor)}, {Name: "0", Down: r.Now.Add(-stopTurn)}} {
		r.Others["2"] = other
		r.expect(t, stops)
	}
}
