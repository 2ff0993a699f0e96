// SPDX-License-Identifier: Apache-2.0

package core

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// connectionDelay is the time from the start of a process to its first connection to the workload
// cluster.
const connectionDelay = 2 * time.Second

// workloads implements engine.Workloads for a process.
type workloads struct{ process *Process }

var _ engine.Workloads = workloads{}

func (w workloads) cluster() *WorkloadCluster { return w.process.Sim.Workload }

func (w workloads) connected(cluster engine.Key) error {
	switch {
	case cluster != ClusterKey, !w.cluster().Connected:
		return fmt.Errorf("%w: no API server answers", engine.ErrNotConnected)
	case w.process.Sim.Now.Sub(w.process.startedAt) < connectionDelay:
		return fmt.Errorf("%w: connecting", engine.ErrNotConnected)
	}
	return nil
}

// Reader reads Nodes from a cache and everything else from the API server.
func (w workloads) Reader(_ context.Context, cluster engine.Key) (client.Reader, error) {
	if err := w.connected(cluster); err != nil {
		return nil, err
	}
	return &apiClient{Client: w.cluster().Store, process: w.process, workload: true, staleNodes: w.cluster().StaleNodes}, nil
}

func (w workloads) Writer(_ context.Context, cluster engine.Key) (client.Client, error) {
	if err := w.connected(cluster); err != nil {
		return nil, err
	}
	return &apiClient{Client: w.cluster().Store, process: w.process, workload: true}, nil
}

func (w workloads) Probe(cluster engine.Key) engine.Probe {
	p, c := w.process, w.cluster()
	probe := engine.Probe{Since: p.toLocalTime(p.startedAt)}
	began := p.startedAt.Add(connectionDelay)
	if c.ConnectedUntil.After(began) {
		probe.LastSuccess, probe.PreviousSuccess = p.toLocalTime(c.ConnectedUntil), p.toLocalTime(c.ConnectedUntil)
	}
	if err := w.connected(cluster); err != nil {
		probe.Err = err.Error()
		if c.ConnectedUntil.After(began) {
			probe.PreviousSuccess, probe.ReachableSince = time.Time{}, p.toLocalTime(began)
		}
		return probe
	}
	probe.Connected, probe.LastSuccess, probe.ReachableSince = true, p.LocalNow(), p.toLocalTime(c.connectedSince)
	if c.connectedSince.Before(began) {
		probe.ReachableSince = p.toLocalTime(began)
	}
	return probe
}

func (p *Process) toLocalTime(at time.Time) time.Time { return at.Add(p.clockSkew) }

// Subscribe returns the pending events of the process in a closed channel.
func (w workloads) Subscribe(context.Context) <-chan engine.WorkloadEvent {
	events := make(chan engine.WorkloadEvent, len(w.process.workloadEvents))
	for _, happened := range w.process.workloadEvents {
		events <- happened
	}
	close(events)
	return events
}

func (w workloads) Etcd(_ context.Context, cluster engine.Key, nodes []string) (etcd.View, error) {
	if err := w.connected(cluster); err != nil {
		return etcd.View{}, err
	}
	c := w.cluster()
	view := c.EtcdView(nodes)
	able := slices.ContainsFunc(nodes, func(node string) bool { return view.Statuses[node].Err == "" && !view.Statuses[node].Learner })
	if !c.Reachable() || !able {
		view.Members = nil
		return view, errors.New("no member returned the member list")
	}
	return view, nil
}

const CertificateValidity = 365 * 24 * time.Hour

// CertificateExpiry derives the expiry from the creation of the Node, unless a run with updates has changed it. It is called concurrently.
func (w workloads) CertificateExpiry(_ context.Context, cluster engine.Key, node string) (time.Time, error) {
	if err := w.connected(cluster); err != nil {
		return time.Time{}, err
	}
	there := w.cluster().Store.Find(NodeKind.GroupKind(), types.NamespacedName{Name: node})
	if there == nil || !w.cluster().Reachable() {
		return time.Time{}, fmt.Errorf("the API server on Node %s does not answer", node)
	}
	if expiry := w.cluster().Sim.Hooks.CertificateExpiry; expiry != nil && !expiry(node).IsZero() {
		return expiry(node), nil
	}
	return there.GetCreationTimestamp().Add(CertificateValidity), nil
}

// LocalVolumes implements engine.VolumeWatcher. Its cache has no answer while that of the Nodes is stale.
func (w workloads) LocalVolumes(cluster engine.Key, host string) ([]volumes.Volume, bool) {
	if w.process.Sim.Hooks.LocalVolumes == nil || w.connected(cluster) != nil || !w.cluster().Reachable() || w.cluster().StaleNodes != nil {
		return nil, false
	}
	return w.process.Sim.Hooks.LocalVolumes(host), true
}

// addonWorkloads are the connections of a run with add-ons.
type addonWorkloads struct{ workloads }

var _ engine.Inspector = addonWorkloads{}

func (w addonWorkloads) AddonReader(cluster engine.Key) (client.Reader, error) {
	return w.Writer(w.process.Sim.Runner.Context, cluster)
}

func (w addonWorkloads) Addons(cluster engine.Key) addons.View {
	if w.connected(cluster) != nil {
		return addons.View{}
	}
	return w.process.Sim.Hooks.Addons()
}

func (addonWorkloads) APIServerMetrics(context.Context, engine.Key, ...string) ([]engine.ServerMetrics, error) {
	return nil, errors.New("the simulated API servers have no metrics")
}

// etcdOperator changes the etcd membership as package workload does: it checks the quorum first, and
// etcd may still reject the change.
type etcdOperator struct{ process *Process }

// refusedError carries the reason that conditions show.
type refusedError struct {
	error
	reason string
}

func (r refusedError) FailureReason() string { return r.reason }

func (o etcdOperator) Operate(_ context.Context, operation plan.Operation) error {
	p, sim := o.process, o.process.Sim
	p.Yield()
	c := sim.Workload
	if !c.Reachable() || sim.Chance(sim.APIFaults.lostRequests) {
		return ErrTimeout
	}
	sim.CheckResponsible("changes etcd")
	switch operation := operation.(type) {
	case etcd.MoveLeader:
		if c.Etcd.Leader == operation.From.ID {
			if err := c.Etcd.MoveLeader(operation.To.ID); err != nil {
				return refusedError{fmt.Errorf("%s: %w", operation, rpctypes.Error(err)), "EtcdRefused"}
			}
			c.LeaderSince = sim.Now
		}
		sim.Logf("%s %s: %s", p.Name, sim.Actor, operation)
	case etcdcare.Defragment:
		return sim.Hooks.EtcdData.Defragment(operation)
	case etcd.RemoveMember:
		return o.removeMember(operation)
	default:
		return fmt.Errorf("unsupported operation %T", operation)
	}
	return nil
}

func (o etcdOperator) removeMember(operation etcd.RemoveMember) error {
	p, sim, c := o.process, o.process.Sim, o.process.Sim.Workload
	removed, exists := c.Etcd.Find(operation.Member.ID)
	if !exists {
		return nil
	}
	sim.Logf("%s %s: %s", p.Name, sim.Actor, operation)
	sim.Invariants.checkMemberRemoval(Member{removed, c.MemberInstances[removed.ID]})
	var nodes []string
	for _, m := range c.Members() {
		nodes = append(nodes, m.Instance.Name)
	}
	if left := c.EtcdView(nodes).Without(removed.ID); !left.HasQuorum() {
		return refusedError{fmt.Errorf("%s: %s", operation, left), "QuorumWouldBeLost"}
	}
	if err := c.ChangeEtcd(func() error { return c.Etcd.Remove(removed.ID, sim.Now) }); err != nil {
		sim.Logf("etcd rejects the removal: %v", rpctypes.Error(err))
		return refusedError{fmt.Errorf("%s: %w", operation, rpctypes.Error(err)), "EtcdRefused"}
	}
	if sim.Chance(sim.APIFaults.lostResponses) {
		return ErrTimeout
	}
	return nil
}
