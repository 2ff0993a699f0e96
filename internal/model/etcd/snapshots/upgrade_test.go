// SPDX-License-Identifier: Apache-2.0

package snapshots

import (
	"testing"
)

func TestSnapshotBeforeAnUpgradeIsRemembered(t *testing.T) {
	record := Record{}.With(Attempt{Name: "before", Demand: Demand{Upgrade: "v1.37.3/2"}})
	for _, later := range []string{"", "converted", "last"} {
		if record = record.With(Attempt{Name: later}); record.Before("v1.37.4").Name != "before" {
			t.Errorf("after %q the way back is %+v", later, record.Before("v1.37.4"))
		}
	}
	if got := record.Before("v1.38.0").Name; got != "last" {
		t.Errorf("an upgrade without a snapshot returns to %q", got)
	}
}
