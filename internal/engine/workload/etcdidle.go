// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"sync/atomic"
	"time"
)

const (
	// etcdNodeTTL is how long the state of an unused node is kept.
	etcdNodeTTL = 10 * time.Minute
	// etcdClientsBeforeEarlyClose is the number of connections to members, of all clusters, above which idle
	// ones are closed earlier: after half the time at twice the number, and so on.
	etcdClientsBeforeEarlyClose = 100
	// minEtcdIdleTimeout is the lower limit for this.
	minEtcdIdleTimeout = 200 * time.Millisecond
	// maxKeptEtcdClients limits the memory for the connections of all settled clusters.
	maxKeptEtcdClients = 600
)

// idleTimeout returns how long an unused connection stays open.
func (e *etcdClients) idleTimeout() time.Duration {
	usual, open := e.timing.etcdIdleTimeout, e.openClients.Load()
	if open <= etcdClientsBeforeEarlyClose {
		return usual
	}
	return max(usual*etcdClientsBeforeEarlyClose/time.Duration(open), min(usual, minEtcdIdleTimeout))
}

// setSettled closes the kept connections of a cluster that starts to change, because they may lead through a machine that has failed.
func (e *etcdClients) setSettled(settled bool) {
	if was := e.settled.Swap(settled); was && !settled {
		e.closeIdle()
	}
}

func (e *etcdClients) counterOf(member *etcdClient) *atomic.Int64 {
	if member.keptUntil.IsZero() {
		return e.openClients
	}
	return e.keptClients
}

// keep reports whether a connection stays open while it is idle. It requires e.mu.
func (e *etcdClients) keep(member *etcdClient) bool {
	if !e.settled.Load() || member.overSPDY {
		return false
	}
	if member.keptUntil.IsZero() && e.keptClients.Load() < maxKeptEtcdClients {
		member.keptUntil = time.Now().Add(e.timing.etcdKeepTime)
		e.openClients.Add(-1)
		e.keptClients.Add(1)
		time.AfterFunc(e.timing.etcdKeepTime, e.closeIdle)
	}
	return time.Now().Before(member.keptUntil)
}

// scheduleCloseIdle requires e.mu.
func (e *etcdClients) scheduleCloseIdle() {
	if !e.closeIdleScheduled && e.ctx.Err() == nil {
		e.closeIdleScheduled = true
		time.AfterFunc(e.idleTimeout(), func() {
			e.mu.Lock()
			e.closeIdleScheduled = false
			e.mu.Unlock()
			e.closeIdle()
		})
	}
}

// closeIdle closes idle connections and schedules itself while others may become idle.
func (e *etcdClients) closeIdle() {
	var idle []*etcdClient
	e.mu.Lock()
	limit := e.idleTimeout()
	for name, node := range e.byNode {
		if node.client != nil && e.keep(node.client) {
			continue
		}
		unused := time.Since(node.lastUsed)
		if node.client != nil && unused >= limit && node.client.activeCalls.Load() == 0 {
			idle = append(idle, node.client)
			node.client = nil
		}
		if node.client != nil {
			e.scheduleCloseIdle()
		} else if node.dialing == nil && unused > etcdNodeTTL {
			delete(e.byNode, name)
		}
	}
	e.mu.Unlock()
	for _, member := range idle {
		_ = member.Close()
	}
}
