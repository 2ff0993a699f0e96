// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Database is the content of the workload cluster at one time. A restore raises the revision.
type Database struct {
	objects  *apistore.Store
	revision uint64
	// Minor is the lowest minor version that can read it; 0 in runs without updates.
	Minor int
}

type StoredSnapshot struct {
	restore.Snapshot
	*Database
	identity snapshots.Identity
	// damagedAt is zero for an intact file.
	damagedAt time.Time
}

var ErrStore = errors.New("the store does not answer")

func (r *Run) currentDatabase() *Database {
	store := r.Sim.Workload.Store
	return &Database{objects: store.Fork(nil), revision: store.ResourceVersion(), Minor: r.Updater.DataVersion()}
}

func (r *Run) TakeSnapshot() {
	c := r.Sim.Workload
	if !c.Reachable() {
		return
	}
	taken := restore.Snapshot{Name: fmt.Sprint("snapshot-", len(r.Snapshots)), Time: r.Sim.Now, KubernetesVersion: c.MemberInstances[c.Etcd.Leader].Version}
	for _, node := range c.Store.All(core.NodeKind.GroupKind()) {
		taken.Nodes = append(taken.Nodes, node.GetName())
	}
	r.Snapshots = append(r.Snapshots, &StoredSnapshot{Snapshot: taken, Database: r.currentDatabase(), identity: identityOf(r.Sim)})
}

// FindSnapshot implements etcdrestore.Systems. It reads only descriptions, so it does not notice damage.
func (r *Run) FindSnapshot(_ context.Context, _ *clusterv1.Cluster, name, version string, spec bootstrapv1.KubeadmConfigSpec) (restore.Snapshot, error) {
	if r.StoreFails {
		return restore.Snapshot{}, ErrStore
	}
	for _, stored := range slices.Backward(r.Snapshots) {
		info := snapshots.Info{KubernetesVersion: stored.KubernetesVersion, Identity: stored.identity}
		if (name == "" || name == stored.Name) && snapshots.Mismatch(info, version, identityOf(r.Sim), spec) == "" {
			return stored.Snapshot, nil
		}
	}
	return restore.Snapshot{}, errors.New("no snapshot fits the version and the authorities")
}

// Unattended implements etcdrestore.Systems.
func (r *Run) Unattended(context.Context, *clusterv1.Cluster) bool { return r.unattended }

func (r *Run) snapshot(name string) *StoredSnapshot {
	return r.Snapshots[slices.IndexFunc(r.Snapshots, func(stored *StoredSnapshot) bool { return stored.Name == name })]
}

func (r *Run) readSnapshot(name string) (*Database, error) {
	switch {
	case r.StoreFails:
		return nil, ErrStore
	case !r.snapshot(name).damagedAt.IsZero():
		return nil, errors.New("the snapshot is damaged")
	}
	return r.snapshot(name).Database, nil
}

// replaceEtcd makes an instance the only member of a new etcd cluster with the given data.
func (r *Run) replaceEtcd(i *core.Instance, data *Database) {
	sim, c := r.Sim, r.Sim.Workload
	var voters []*core.Instance
	for _, voter := range c.Etcd.Voters() {
		voters = append(voters, c.MemberInstances[voter.ID])
	}
	r.formerVoters, r.restoredAt = append(r.formerVoters, voters), sim.Now
	for _, former := range r.formerVoters {
		if at := slices.Index(former, i); at >= 0 {
			former[at] = nil // still listed there, but its data is moved aside
		}
	}
	r.checkOneWritable()
	r.checkFenced(i)
	_ = c.ChangeEtcd(func() error {
		c.Etcd.Restore([]etcdmodel.Member{{Name: i.Name, PeerURL: "https://" + i.Name + ":2380", Running: i.Running, Since: sim.Now}})
		return nil
	})
	c.MemberInstances[c.Etcd.Members[0].ID] = i
	r.replaceObjects(data.objects)
	r.Updater.OnRestored(i, data.Minor)
	h := r.Host(i.ProviderID)
	c.Store.RaiseResourceVersion(uint64(time.Unix(h.installedBy, 0).UnixMicro()))
	h.Data, h.fragmented = r.currentDatabase(), false
}

// replaceObjects takes the workload cluster back in time. The caches of Nodes list again a little later.
func (r *Run) replaceObjects(earlier *apistore.Store) {
	sim, c := r.Sim, r.Sim.Workload
	if c.StaleNodes == nil {
		c.FreezeNodeCaches()
		sim.After(sim.RandomDuration(time.Second, 30*time.Second), c.ResumeNodeCaches)
	}
	c.Store.OnChange = nil
	for _, kind := range c.Store.Kinds() {
		for _, object := range c.Store.All(kind) {
			c.Store.Remove(object)
		}
	}
	for _, kind := range earlier.Kinds() {
		for _, object := range earlier.All(kind) {
			c.Store.Put(object)
		}
	}
	c.Store.OnChange = c.OnChange
	for _, token := range c.Store.All(core.SecretKind.GroupKind()) {
		c.ScheduleTokenCleanup(token)
	}
	for _, i := range r.Instances() {
		sim.Invariants.CleanupBlocked[i.Name] = true // its token may be back
		// Nothing but the restore removes the Node of a Machine that is gone.
		if sim.InstanceOfMachine(i.Name) == i {
			c.Soon(func() { c.StartKubelet(i) })
			sim.After(time.Minute, func() { c.CheckSilentNode(i) })
		}
	}
}

// BootRestored runs kubeadm init when the data has arrived.
func (r *Run) BootRestored(i *core.Instance) {
	switch data := r.Host(i.ProviderID).staged; {
	case !i.Running:
	case data == nil:
		r.Sim.After(10*time.Second, func() { r.BootRestored(i) })
	default:
		r.Sim.Logf("%s: kubeadm init on restored data", i.Name)
		r.replaceEtcd(i, data)
		r.Sim.Workload.InstallAuthorities(i)
		r.Sim.Workload.RegisterNode(i)
	}
}

// identityOf returns the keys on which a snapshot from now depends.
func identityOf(sim *core.Simulation) snapshots.Identity {
	identity, _ := snapshots.NewIdentity(core.ClusterName, bootstrapv1.KubeadmConfigSpec{}, func(name string) (map[string][]byte, error) {
		secret := &corev1.Secret{}
		err := sim.Store.Get(sim.Runner.Context, client.ObjectKey{Namespace: core.Namespace, Name: name}, secret)
		return secret.Data, client.IgnoreNotFound(err)
	})
	return identity
}
