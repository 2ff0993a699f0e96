// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

func TestOnlyLostClaimsAreToBeDeleted(t *testing.T) {
	notes := unsavedNotes(&clusterv1.Cluster{}, strings.Fields("a b c d e f"), map[string]volumeops.State{
		"a": volumeops.NoFolder, "b": volumeops.HasData, "c": volumeops.NoMachine, "d": volumeops.Unreachable, "e": volumeops.NoVolume,
	})
	if len(notes) != 2 || !strings.Contains(notes[0], "Lost without a backup: a, c.") ||
		!strings.Contains(notes[1], ": b, d, e, f.") || strings.Contains(notes[1], "delete") {
		t.Errorf("got %q", notes)
	}
}
