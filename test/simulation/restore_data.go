// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/restore"
	"github.com/slipway-project/slipway/internal/model/snapshots"
)

// database is the content of the workload cluster at one time. A restore raises the revision.
type database struct {
	objects  *apistore.Store
	revision uint64
	// minor is the lowest minor version that can read it; 0 in runs without updates.
	minor int
}

type storedSnapshot struct {
	restore.Snapshot
	*database
	identity snapshots.Identity
	// damagedAt is zero for an intact file.
	damagedAt time.Time
}

var errStore = errors.New("the store does not answer")

func (r *recovery) currentDatabase() *database {
	store := r.sim.workload.store
	data := &database{objects: store.Fork(nil), revision: store.ResourceVersion()}
	if u := r.sim.updates; u != nil {
		data.minor = u.dataMinor
	}
	return data
}

func (r *recovery) takeSnapshot() {
	c := r.sim.workload
	if !c.reachable() {
		return
	}
	taken := restore.Snapshot{Name: fmt.Sprint("snapshot-", len(r.snapshots)), Time: r.sim.now, KubernetesVersion: c.memberInstances[c.etcd.Leader].version}
	for _, node := range c.store.All(nodeKind.GroupKind()) {
		taken.Nodes = append(taken.Nodes, node.GetName())
	}
	r.snapshots = append(r.snapshots, &storedSnapshot{Snapshot: taken, database: r.currentDatabase(), identity: r.sim.identity()})
}

// FindSnapshot implements etcdrestore.Systems. It reads only descriptions, so it does not notice damage.
func (r *recovery) FindSnapshot(_ context.Context, _ *clusterv1.Cluster, name, version string, spec bootstrapv1.KubeadmConfigSpec) (restore.Snapshot, error) {
	if r.storeFails {
		return restore.Snapshot{}, errStore
	}
	for _, stored := range slices.Backward(r.snapshots) {
		info := snapshots.Info{KubernetesVersion: stored.KubernetesVersion, Identity: stored.identity}
		if (name == "" || name == stored.Name) && snapshots.Mismatch(info, version, r.sim.identity(), spec) == "" {
			return stored.Snapshot, nil
		}
	}
	return restore.Snapshot{}, errors.New("no snapshot fits the version and the authorities")
}

// Unattended implements etcdrestore.Systems.
func (r *recovery) Unattended(context.Context, *clusterv1.Cluster) bool { return r.unattended }

func (r *recovery) snapshot(name string) *storedSnapshot {
	return r.snapshots[slices.IndexFunc(r.snapshots, func(stored *storedSnapshot) bool { return stored.Name == name })]
}

func (r *recovery) readSnapshot(name string) (*database, error) {
	switch {
	case r.storeFails:
		return nil, errStore
	case !r.snapshot(name).damagedAt.IsZero():
		return nil, errors.New("the snapshot is damaged")
	}
	return r.snapshot(name).database, nil
}

// replaceEtcd makes an instance the only member of a new etcd cluster with the given data.
func (r *recovery) replaceEtcd(i *instance, data *database) {
	sim, c := r.sim, r.sim.workload
	var voters []*instance
	for _, voter := range c.etcd.Voters() {
		voters = append(voters, c.memberInstances[voter.ID])
	}
	r.formerVoters, r.restoredAt = append(r.formerVoters, voters), sim.now
	for _, former := range r.formerVoters {
		if at := slices.Index(former, i); at >= 0 {
			former[at] = nil // still listed there, but its data is moved aside
		}
	}
	r.checkOneWritable()
	r.checkFenced(i)
	_ = c.changeEtcd(func() error {
		c.etcd.Restore([]etcdmodel.Member{{Name: i.name, PeerURL: "https://" + i.name + ":2380", Running: i.running, Since: sim.now}})
		return nil
	})
	c.memberInstances[c.etcd.Members[0].ID] = i
	r.replaceObjects(data.objects)
	if u := sim.updates; u != nil {
		u.dataMinor = data.minor
		u.checkDataVersion(i)
	}
	h := r.host(i.providerID)
	c.store.RaiseResourceVersion(uint64(time.Unix(h.installedBy, 0).UnixMicro()))
	h.data, h.fragmented = r.currentDatabase(), false
}

// replaceObjects takes the workload cluster back in time. The caches of Nodes list again a little later.
func (r *recovery) replaceObjects(earlier *apistore.Store) {
	sim, c := r.sim, r.sim.workload
	if c.staleNodes == nil {
		c.freezeNodeCaches()
		sim.after(sim.randomDuration(time.Second, 30*time.Second), c.resumeNodeCaches)
	}
	c.store.OnChange = nil
	for _, kind := range c.store.Kinds() {
		for _, object := range c.store.All(kind) {
			c.store.Remove(object)
		}
	}
	for _, kind := range earlier.Kinds() {
		for _, object := range earlier.All(kind) {
			c.store.Put(object)
		}
	}
	c.store.OnChange = c.onChange
	for _, token := range c.store.All(secretKind.GroupKind()) {
		c.scheduleTokenCleanup(token)
	}
	for _, i := range r.instances() {
		sim.invariants.cleanupBlocked[i.name] = true // its token may be back
		// Nothing but the restore removes the Node of a Machine that is gone.
		if sim.instanceOfMachine(i.name) == i {
			c.soon(func() { c.startKubelet(i) })
			sim.after(time.Minute, func() { c.checkSilentNode(i) })
		}
	}
}

// bootRestored runs kubeadm init when the data has arrived.
func (r *recovery) bootRestored(i *instance) {
	switch data := r.host(i.providerID).staged; {
	case !i.running:
	case data == nil:
		r.sim.after(10*time.Second, func() { r.bootRestored(i) })
	default:
		r.sim.logf("%s: kubeadm init on restored data", i.name)
		r.replaceEtcd(i, data)
		r.sim.workload.installAuthorities(i)
		r.sim.workload.registerNode(i)
	}
}
