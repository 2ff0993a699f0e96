// SPDX-License-Identifier: Apache-2.0

package process

import (
	"os"
	"syscall"
	"testing"
)

// A reused PID belongs to another process, which must not be signalled.
func TestIdentityDetectsReusedPID(t *testing.T) {
	self, err := Identify(os.Getpid())
	if err != nil || !self.IsAlive() {
		t.Fatal(self, err)
	}
	for name, other := range map[string]Identity{
		"started at another time": {PID: self.PID, StartTicks: self.StartTicks + 1, BootID: self.BootID},
		"another boot":            {PID: self.PID, StartTicks: self.StartTicks, BootID: "x"},
		"none":                    {},
	} {
		if other.IsAlive() {
			t.Errorf("%s: alive", name)
		}
		if err := other.Signal(syscall.SIGKILL); err == nil {
			t.Errorf("%s: signalled", name)
		}
	}
}

func TestParseStat(t *testing.T) {
	line := "42 (a) R b) S 1 42 42 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 9 0 98765 1 2"
	got, err := parseStat([]byte(line))
	if err != nil || got.state != 'S' || got.startTicks != 98765 {
		t.Errorf("parsed %+v, %v", got, err)
	}
	for _, bad := range []string{"", "42 a S", "42 (a) S 1 2"} {
		if _, err := parseStat([]byte(bad)); err == nil {
			t.Errorf("parsed %q", bad)
		}
	}
}
