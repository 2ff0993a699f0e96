// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"context"
	"errors"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// errNotOwned rejects a write to a cluster that this process does not own any longer.
var errNotOwned = errors.New("another process owns this cluster now")

// ownedShard is a shard that this process owns. The reconciles of its clusters run until ctx ends.
type ownedShard struct {
	manager    *Manager
	shard      int
	assignment Assignment
	ctx        context.Context
	cancel     context.CancelFunc
	// reconciles is the number of running reconciles.
	reconciles int
	// draining stops new reconciles. The running ones may finish.
	draining bool
	// probe is true when the shard only tests an assignment at the API server.
	probe bool
}

// ownedShardKey is the context key of the ownedShard of a reconcile.
type ownedShardKey struct{}

// Begin implements engine.Sharding.
func (m *Manager) Begin(ctx context.Context, object client.Object) (context.Context, func(), bool) {
	shard, known := forObject(ctx, m.options.Cache, object)
	if !known {
		return nil, nil, false
	}
	m.mu.Lock()
	owned := m.owned[shard]
	if !m.checkLease() || owned == nil || owned.draining {
		m.mu.Unlock()
		return nil, nil, false
	}
	owned.reconciles++
	m.used[owned] = true
	m.mu.Unlock()
	reconcile, cancel := context.WithCancelCause(context.WithValue(ctx, ownedShardKey{}, owned))
	stop := context.AfterFunc(owned.ctx, func() { cancel(errNotOwned) })
	return reconcile, func() {
		stop()
		cancel(nil)
		m.mu.Lock()
		defer m.mu.Unlock()
		owned.reconciles--
	}, true
}

// StillOwns implements engine.Sharding. A timeout of the reconcile does not end the ownership.
func (m *Manager) StillOwns(reconcile context.Context) bool {
	owned, ok := reconcile.Value(ownedShardKey{}).(*ownedShard)
	return ok && owned.mayWrite() && !errors.Is(reconcile.Err(), context.Canceled)
}

// OnAcquired implements engine.Sharding.
func (m *Manager) OnAcquired(call func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.onAcquired = append(m.onAcquired, call)
}

// mayWrite reports whether this process may send a write to the shard now.
func (s *ownedShard) mayWrite() bool {
	if s.probe {
		return true
	}
	s.manager.mu.Lock()
	defer s.manager.mu.Unlock()
	return s.manager.checkLease() && s.manager.owned[s.shard] == s && s.ctx.Err() == nil
}

// onStaleWrite stops the shard after the API server has rejected a write because of its assignment. The next
// sync reads the current one.
func (s *ownedShard) onStaleWrite() {
	if s.probe {
		return
	}
	s.manager.mu.Lock()
	defer s.manager.mu.Unlock()
	s.draining = true
	s.cancel()
}

// OwnsAny reports whether this process owns a shard.
func (m *Manager) OwnsAny() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.owned) > 0
}

// OwnsCluster reports whether this process owns the shard of a cluster. It does not permit a write; Begin does.
func (m *Manager) OwnsCluster(cluster client.ObjectKey) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.owned[ForCluster(cluster.Namespace, cluster.Name)] != nil
}

func (m *Manager) closeUnowned() {
	if m.options.CloseUnowned != nil {
		m.options.CloseUnowned(m.OwnsCluster)
	}
	if m.takeLostShards() && m.options.DisconnectUnowned != nil {
		m.options.DisconnectUnowned(m.OwnsCluster)
	}
}

// takeLostShards reports whether this process has lost a shard that it has used. It reports that shard again until its reconciles have
// ended, because they may still connect.
func (m *Manager) takeLostShards() (lost bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for used := range m.used {
		if m.owned[used.shard] == used {
			continue
		}
		lost = true
		if used.reconciles == 0 {
			delete(m.used, used)
		}
	}
	return lost
}

// elapsed returns the longer of the monotonic time and the wall-clock time. The former may stop while the
// machine is suspended, the latter may be set back.
func elapsed(now, since time.Time) time.Duration {
	return max(now.Sub(since), now.Round(0).Sub(since.Round(0)))
}

// leaseValid reports whether the other processes still treat this process as alive.
func (m *Manager) leaseValid(now time.Time) bool {
	return !m.lastRenewal.IsZero() && elapsed(now, m.lastRenewal) < renewDeadline
}

// checkLease drops all shards when the lease is not valid, even if a current renewal succeeds later. The
// process then acquires them again and reconciles all their objects. The caller must hold the lock.
func (m *Manager) checkLease() bool {
	if m.leaseValid(time.Now()) {
		return true
	}
	m.dropLocked("the lease was not renewed in time")
	return false
}

// dropLocked cancels all reconciles. The caller must hold the lock.
func (m *Manager) dropLocked(why string) {
	if len(m.owned) > 0 {
		m.options.Log.Info("lost all clusters", "why", why)
	}
	for shard, owned := range m.owned {
		owned.cancel()
		delete(m.owned, shard)
	}
}

// dropAll cancels all reconciles and closes all connections.
func (m *Manager) dropAll(why string) {
	m.mu.Lock()
	m.dropLocked(why)
	m.mu.Unlock()
	m.closeUnowned()
}

// onLeaseExpiry is called when the lease may have expired.
func (m *Manager) onLeaseExpiry() {
	m.mu.Lock()
	valid := m.checkLease()
	m.mu.Unlock()
	if !valid {
		m.closeUnowned()
	}
}
