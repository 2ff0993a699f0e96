// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// LeaseDuration is the longest time for which a cluster has no owner after its process has crashed.
	LeaseDuration = 20 * time.Second
	// The other processes treat a process as dead when its lease has not changed for memberTimeout. The
	// process itself stops renewDeadline after the start of its last renewal. The margin covers clocks of
	// different speed and requests that the server is still processing. These are the times of leader
	// election in Kubernetes. Each process checks the leases every retryPeriod, so memberTimeout is shorter
	// than LeaseDuration.
	memberTimeout = 15 * time.Second
	renewDeadline = 10 * time.Second
	retryPeriod   = 2 * time.Second
	// renewTimeout limits one renewal, and syncTimeout the rest of a sync. Together they leave time for
	// another renewal before the deadline.
	renewTimeout = 5 * time.Second
	syncTimeout  = 4 * time.Second
	// shutdownTimeout limits the wait for running reconciles when the process ends.
	shutdownTimeout = 6 * time.Second
)

// Options configure a Manager.
type Options struct {
	// Client accesses the API server without a cache. Its transport must be wrapped by Fence.
	Client client.Client
	// Cache finds the owners of objects.
	Cache client.Reader
	// CloseUnowned closes the servers of all clusters that this process does not own, before another
	// process takes them over. The Manager calls it before it releases a shard and in each sync. May be nil.
	CloseUnowned func(owned func(cluster client.ObjectKey) bool)
	// DisconnectUnowned is the same for connections, but is called only after this process has lost a shard that it has worked on. The
	// reconciles of a Host need the connection to a cluster of another shard, and would open it again after each sync. May be nil.
	DisconnectUnowned func(owned func(cluster client.ObjectKey) bool)
	// TableChanged triggers a sync when the assignments may have changed; may be nil.
	TableChanged <-chan struct{}
	// Name is the prefix of all objects by which the processes coordinate. Processes with different names
	// are independent.
	Name string
	// Host is the host name. It makes the lease readable.
	Host string
	Log  logr.Logger
}

// Manager owns the shards of one process. It implements engine.Sharding, and runs in a controller-runtime
// manager.
type Manager struct {
	options Options
	// user is the identity of this process at the API server.
	user authenticationv1.UserInfo

	// Only the goroutine of Start uses identity, lease and observed.
	identity string
	lease    *coordinationv1.Lease
	observed map[string]observation

	mu sync.Mutex
	// lastRenewal is the start of the last successful renewal.
	lastRenewal time.Time
	expiryTimer *time.Timer
	owned       map[int]*ownedShard
	// used has the shards whose reconciles may have left connections.
	used       map[*ownedShard]bool
	onAcquired []func()
}

// observation is the last observed version of a lease, and the time since when it has not changed.
type observation struct {
	version string
	since   time.Time
}

// NewManager returns a Manager without shards.
func NewManager(options Options) *Manager {
	return &Manager{options: options, observed: map[string]observation{}, owned: map[int]*ownedShard{}, used: map[*ownedShard]bool{}}
}

// NeedLeaderElection returns false, because all processes reconcile.
func (m *Manager) NeedLeaderElection() bool { return false }

// Start owns shards until the context ends, and then releases them.
func (m *Manager) Start(ctx context.Context) error {
	defer m.shutDown(context.WithoutCancel(ctx))
	err := m.checkFence(ctx)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	ticker := time.NewTicker(retryPeriod)
	defer ticker.Stop()
	logged := ""
	for {
		err := m.sync(ctx)
		text := ""
		if err != nil && ctx.Err() == nil {
			text = err.Error()
		}
		if text != logged && text != "" {
			m.options.Log.Error(err, "cannot share the clusters with other processes; retrying")
		}
		logged = text
		select {
		case <-ctx.Done():
			return nil
		case <-m.options.TableChanged:
		case <-ticker.C:
		}
	}
}

// sync renews the lease, lists the other processes, and claims and releases shards.
func (m *Manager) sync(ctx context.Context) error {
	defer m.closeUnowned()
	renewing, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()
	if err := m.renewLease(renewing); err != nil {
		return err
	}
	ctx, cancel = context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	if err := m.holdLeaderLease(ctx); err != nil {
		return err
	}
	alive, dead, err := m.listMembers(ctx)
	if err != nil {
		return err
	}
	for {
		// Conflicts are likely when a process has died, because all others change the table.
		if err := m.rebalance(ctx, alive, dead); err == nil || !apierrors.IsConflict(err) || ctx.Err() != nil {
			return err
		}
	}
}

// rebalance claims free shards and releases the ones that other processes prefer.
func (m *Manager) rebalance(ctx context.Context, alive []string, dead map[string]*coordinationv1.Lease) error {
	object, table, err := m.readTable(ctx)
	if err != nil {
		return err
	}
	changes := Rebalance(m.identity, alive, table)
	released := m.releaseShards(ctx, changes.Release)
	changed := len(released) > 0
	for _, shard := range released {
		table[shard].Holder = ""
	}
	for _, shard := range slices.Concat(changes.Clear, changes.Claim) {
		// Without its lease the holder cannot renew it, so it must stop.
		if holder := table[shard].Holder; holder != "" && !m.deleteExpiredLease(ctx, holder, dead) {
			continue
		}
		table[shard].Holder, changed = "", true
		if slices.Contains(changes.Claim, shard) {
			table[shard] = Assignment{Epoch: table[shard].Epoch + 1, Holder: m.identity}
		}
	}
	if changed {
		object.Data = table.encode()
		if err := m.options.Client.Update(ctx, object); err != nil {
			return fmt.Errorf("write the assignments of shards: %w", err)
		}
	}
	return m.applyTable(ctx, table, changes.Release)
}

// releaseShards stops new reconciles of shards and waits briefly for the running ones. It returns the idle
// shards, which can be assigned to other processes. The next sync releases the others.
func (m *Manager) releaseShards(ctx context.Context, shards []int) (idle []int) {
	_ = poll(ctx, time.Second, func(context.Context) error { // a timeout shows in the result
		idle = m.drainShards(shards)
		if len(idle) < len(shards) {
			return errReconcilesRunning
		}
		return nil
	})
	m.mu.Lock()
	for _, shard := range shards {
		if owned := m.owned[shard]; owned != nil {
			owned.cancel() // the next owner continues its work
		}
	}
	m.mu.Unlock()
	m.closeUnowned()
	return idle
}

var errReconcilesRunning = errors.New("some reconciles are still running")

// drainShards stops new reconciles of shards, and drops and returns the idle ones.
func (m *Manager) drainShards(shards []int) (idle []int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, shard := range shards {
		owned := m.owned[shard]
		if owned != nil {
			owned.draining = true
		}
		if owned == nil || owned.reconciles == 0 {
			delete(m.owned, shard)
			idle = append(idle, shard)
		}
	}
	return idle
}

// applyTable starts and stops reconciles according to the assignments. It ignores shards that this process
// is releasing.
func (m *Manager) applyTable(ctx context.Context, table Table, releasing []int) error {
	acquired := m.dropUnassigned(table, releasing)
	if len(acquired) == 0 {
		return nil
	}
	// All assignments are in one object. A server that accepts one of them rejects all older ones.
	if err := m.waitForFence(ctx, acquired[0], table[acquired[0]]); err != nil {
		return err
	}
	m.mu.Lock()
	for _, shard := range acquired {
		owned := &ownedShard{manager: m, shard: shard, assignment: table[shard]}
		owned.ctx, owned.cancel = context.WithCancel(context.Background())
		m.owned[shard] = owned
	}
	callbacks, count := m.onAcquired, len(m.owned)
	m.mu.Unlock()
	m.options.Log.Info("owns more clusters", "as", m.identity, "shardsAdded", len(acquired), "shards", count, "of", Count)
	for _, call := range callbacks {
		go call() // it may wait for a cache, which must not delay the lease
	}
	return nil
}

// dropUnassigned drops the shards with another assignment, and returns the ones to acquire.
func (m *Manager) dropUnassigned(table Table, releasing []int) (acquire []int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for shard, assignment := range table {
		if slices.Contains(releasing, shard) {
			continue
		}
		owned := m.owned[shard]
		if owned != nil && (owned.assignment != assignment || owned.draining) {
			owned.cancel()
			delete(m.owned, shard)
			owned = nil
		}
		if owned == nil && assignment.Holder == m.identity {
			acquire = append(acquire, shard)
		}
	}
	return acquire
}

// shutDown releases all shards, so that other processes need not wait until the lease expires.
func (m *Manager) shutDown(ctx context.Context) {
	if m.lease == nil {
		return
	}
	err := poll(ctx, shutdownTimeout, m.releaseAll)
	m.dropAll("the process ends")
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	// When the lease does not exist, the others also claim the shards that are still assigned to it.
	err = errors.Join(err, client.IgnoreNotFound(m.options.Client.Delete(ctx, m.lease)))
	if err != nil {
		m.options.Log.Info("could not release all clusters; other processes claim the rest when the lease expires", "error", err.Error())
	}
}

func (m *Manager) releaseAll(ctx context.Context) error {
	object, table, err := m.readTable(ctx)
	if err != nil {
		return err
	}
	var assigned []int
	for shard, assignment := range table {
		if assignment.Holder == m.identity {
			assigned = append(assigned, shard)
		}
	}
	released := m.releaseShards(ctx, assigned)
	for _, shard := range released {
		table[shard].Holder = ""
	}
	object.Data = table.encode()
	if err := m.options.Client.Update(ctx, object); err != nil {
		return err
	}
	if len(released) < len(assigned) {
		return errReconcilesRunning
	}
	return nil
}

// newIdentity returns a unique name for this process, which is also part of the name of its lease.
func newIdentity(host string) string {
	host = strings.Trim(invalidInNames.ReplaceAllString(strings.ToLower(host), "-"), "-.")
	return host[:min(len(host), 63)] + "-" + rand.String(8)
}

var invalidInNames = regexp.MustCompile(`[^a-z0-9.-]+`)
