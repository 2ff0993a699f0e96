// SPDX-License-Identifier: Apache-2.0

package update

import (
	"fmt"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/installed"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

func TestRecordFollowsUpdateAndRollback(t *testing.T) {
	const runc, userFile = "/opt/slipway-host/bin/runc", "/etc/good"
	for _, rollsBack := range []bool{false, true} {
		t.Run(fmt.Sprint(rollsBack), func(t *testing.T) {
			n := newTestNode(t)
			for _, path := range []string{hostFolder + "/claim", "/usr/bin/env", runc, userFile} {
				n.write(path, "ours")
			}
			host := n.open()
			if (&update{Node: host}).freeMiB("/") < 600 {
				t.Skip("an update of programs needs more space")
			}
			installed.Note(host, runc, userFile)
			installed.Complete(host)
			installed.Settle(host)
			n.prepare("good")
			n.write(staged+runc, "a new one")
			n.write(programList, runc)
			n.do("start", "good", "false")
			n.expect("good", succeeded, "", nil)
			want := "a new one, new"
			if rollsBack {
				n.do("rollback", "good")
				want = "ours, ours"
			}
			n.do("cleanup", "good")
			if damage, _ := installed.Inspect(host); fmt.Sprint(damage) != fmt.Sprint(protocol.Damage{}) {
				t.Errorf("the damage is %v", damage)
			}
			host.Remove(runc, userFile)
			installed.Restore(host, true)
			if got := host.Get(runc) + ", " + host.Get(userFile); got != want {
				t.Errorf("a repair gives %q, want %q (%v)", got, want, host.Err)
			}
		})
	}
}
