// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

// slowServer closes its port some time after a signal.
type slowServer struct {
	node.Linux
	listener net.Listener
	delay    time.Duration
}

func (s slowServer) Signal(int, syscall.Signal) {
	time.AfterFunc(s.delay-time.Millisecond, func() { s.listener.Close() })
}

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
			n, start := &node.Node{Tree: undo.Tree{}, System: slowServer{listener: listener, delay: delay}}, time.Now()
			shutDown(n, func() []int { return []int{os.Getpid()} }, nil)
			if got := time.Since(start); got != want || n.Err != nil {
				t.Errorf("a server that listens for %s has got %s (%v); want %s", delay, got, n.Err, want)
			}
		})
	}
}
