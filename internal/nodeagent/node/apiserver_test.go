// SPDX-License-Identifier: Apache-2.0

package node

import (
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// The test's own process is the API server, which never ends because of its watches.
func TestOpenRequestsGetTheirTimeAfterThePortCloses(t *testing.T) {
	for delay, want := range map[time.Duration]time.Duration{
		100 * time.Millisecond: 3200 * time.Millisecond,
		5 * time.Second:        13 * time.Second,
		time.Hour:              33 * time.Second,
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		synctest.Test(t, func(t *testing.T) {
			defer listener.Close()
			time.AfterFunc(delay-time.Millisecond, func() { listener.Close() })
			n, start := &Node{System: Linux{}}, time.Now()
			n.AwaitRequests(func() []int { return []int{os.Getpid()} })
			if got := time.Since(start); got != want || n.Err != nil {
				t.Errorf("a server that listens for %s has got %s (%v); want %s", delay, got, n.Err, want)
			}
		})
	}
}
