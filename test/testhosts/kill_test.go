// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"os"
	"testing"
)

func TestPowerOffEndsFrozenProcesses(t *testing.T) {
	if _, err := os.Stat("/sys/fs/cgroup/freezer"); err != nil {
		t.Skip("this host has no freezer of cgroup v1: frozen processes can be killed")
	}
	host := &Host{Name: "a"}
	StartForTest(t, "../..", host)
	host.MustRun(t, `mkdir /sys/fs/cgroup/freezer/pod && cd /sys/fs/cgroup/freezer/pod
sleep 1000 >/dev/null 2>&1 &
echo $! >cgroup.procs && echo FROZEN >freezer.state`)
	must(t, host.PowerOff(t.Context()))
	must(t, host.PowerOn(t.Context()))
	host.MustRun(t, "test ! -e /sys/fs/cgroup/freezer/pod")
}
