// SPDX-License-Identifier: Apache-2.0

// Package ports finds ports for the servers that tests start.
package ports

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
)

// givenPorts are the results of Free, whose servers may not listen yet.
var givenPorts sync.Map

// Free returns a currently unused TCP port. It is below the ports that the kernel assigns, so that no connection takes it
// before the server starts.
func Free(t testing.TB) int {
	t.Helper()
	for range 100 {
		port := 10000 + rand.IntN(10000)
		if _, given := givenPorts.LoadOrStore(port, true); given {
			continue
		}
		if listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			_ = listener.Close()
			return port
		}
	}
	t.Fatal("found no free port")
	return 0
}
