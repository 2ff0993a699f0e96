// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

const updateState = protocol.UpdateFolder + "/state"

// failed returns a control plane whose API server has just failed.
func failed(t *testing.T) (*controlPlane, *kubelet) {
	c := newControlPlane(t)
	k := newKubelet(c.now)
	c.expect(k, interval, c.local, 0)
	c.local.Delete("/readyz")
	return c, k
}

func (c *controlPlane) expect(k *kubelet, after time.Duration, uses *server, restarts int) {
	c.t.Helper()
	if c.run(k.step, after); c.uses != uses.URL || c.restarts != restarts {
		c.t.Fatalf("the kubelet uses %s after %d restarts, want %s after %d", c.uses, c.restarts, uses.URL, restarts)
	}
}

func TestKubeletLeavesAndReturns(t *testing.T) {
	c, k := failed(t)
	c.expect(k, 9*time.Second, c.local, 0)
	c.expect(k, 9*time.Second, c.peer, 1)
	k = newKubelet(c.now)
	c.expect(k, 3*time.Minute, c.peer, 1)
	c.local.Store("/readyz", "ok")
	c.expect(k, 20*time.Second, c.peer, 1)
	c.expect(k, time.Minute, c.local, 2)
	if left := c.tree.Glob(prefix + "*"); len(left) > 0 {
		t.Errorf("%v remain", left)
	}
}

func TestKubeletLeavesAnEmptyCluster(t *testing.T) {
	c, k := failed(t)
	c.local.Store("/readyz", "ok")
	c.local.Delete("/api/v1/nodes/")
	c.expect(k, 2*time.Minute, c.peer, 1)
}

func TestKubeletStays(t *testing.T) {
	for name, change := range map[string]func(*controlPlane){
		"older peer":      func(c *controlPlane) { c.peer.Store("/version", `{"gitVersion":"v1.36.9"}`) },
		"no quorum":       func(c *controlPlane) { c.peer.Delete("/readyz") },
		"deleted Node":    func(c *controlPlane) { c.peer.Delete("/api/v1/nodes/") },
		"handover":        func(c *controlPlane) { c.write(node.EndedManifest, "") },
		"update in place": func(c *controlPlane) { c.write(updateState, "Running") },
		"fenced":          func(c *controlPlane) { c.state = "inactive" },
	} {
		t.Run(name, func(t *testing.T) {
			c, k := failed(t)
			change(c)
			c.expect(k, 2*time.Minute, c.local, 0)
		})
	}
}

func TestInterruptedSwitchIsRepeated(t *testing.T) {
	for _, command := range []string{"daemon-reload", "try-restart"} {
		c, k := failed(t)
		c.failing = command
		c.expect(k, time.Minute, c.local, 0)
		c.failing = ""
		c.expect(newKubelet(c.now), interval, c.peer, 1)
	}
}

func TestKubeletReturnsEarlyFromAFailedPeer(t *testing.T) {
	c, k := failed(t)
	c.expect(k, time.Minute, c.peer, 1)
	c.peer.Delete("/readyz")
	c.local.Store("/readyz", "ok")
	c.expect(k, interval, c.peer, 1)
	c.expect(k, leaveAfter, c.local, 2)
}

func TestUpdateStartsTheKubeletWithItsOwnServer(t *testing.T) {
	c, k := failed(t)
	c.expect(k, time.Minute, c.peer, 1)
	c.write(updateState, "Running")
	if c.expect(k, interval, c.peer, 1); c.loaded == peerConfig {
		t.Error("a newer kubelet would use the peer")
	}
}
