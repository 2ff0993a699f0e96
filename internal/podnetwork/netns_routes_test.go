// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net/netip"
	"os"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestNetnsDeletedRouteTriggers(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" {
		t.Skip("SLIPWAY_TEST_NETNS=1 is not set: the test creates a network namespace and needs root")
	}
	runtime.LockOSThread() // the thread and its namespace end with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	deleted := newWakeup()
	if err := watchDamage(t.Context(), deleted.send); err != nil {
		t.Fatal(err)
	}
	own := route{Dst: netip.MustParsePrefix("10.244.1.0/24"), Kind: kindUnreachable, Protocol: routeProtocol}
	for _, c := range []change{{Op: opAdd, Route: own}, {Op: opDelete, Route: own}} {
		if err := applyChange(c); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case <-deleted:
	case <-time.After(defaultTimeout):
		t.Error("the deletion was not reported")
	}
}
