// SPDX-License-Identifier: Apache-2.0

package simulation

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
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcdcare"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// connectionDelay is the time from the start of a process to its first connection to the workload
// cluster.
const connectionDelay = 2 * time.Second

// workloads implements engine.Workloads for a process.
type workloads struct{ process *process }

var _ engine.Workloads = workloads{}

func (w workloads) cluster() *workloadCluster { return w.process.sim.workload }

func (w workloads) connected(cluster engine.Key) error {
	switch {
	case cluster != clusterKey, !w.cluster().connected:
		return fmt.Errorf("%w: no API server answers", engine.ErrNotConnected)
	case w.process.sim.now.Sub(w.process.startedAt) < connectionDelay:
		return fmt.Errorf("%w: connecting", engine.ErrNotConnected)
	}
	return nil
}

// Reader reads Nodes from a cache and everything else from the API server.
func (w workloads) Reader(_ context.Context, cluster engine.Key) (client.Reader, error) {
	if err := w.connected(cluster); err != nil {
		return nil, err
	}
	return &apiClient{Client: w.cluster().store, process: w.process, workload: true, staleNodes: w.cluster().staleNodes}, nil
}

func (w workloads) Writer(_ context.Context, cluster engine.Key) (client.Client, error) {
	if err := w.connected(cluster); err != nil {
		return nil, err
	}
	return &apiClient{Client: w.cluster().store, process: w.process, workload: true}, nil
}

func (w workloads) Probe(cluster engine.Key) engine.Probe {
	p, c := w.process, w.cluster()
	probe := engine.Probe{Since: p.toLocalTime(p.startedAt)}
	began := p.startedAt.Add(connectionDelay)
	if c.connectedUntil.After(began) {
		probe.LastSuccess, probe.PreviousSuccess = p.toLocalTime(c.connectedUntil), p.toLocalTime(c.connectedUntil)
	}
	if err := w.connected(cluster); err != nil {
		probe.Err = err.Error()
		if c.connectedUntil.After(began) {
			probe.PreviousSuccess, probe.ReachableSince = time.Time{}, p.toLocalTime(began)
		}
		return probe
	}
	probe.Connected, probe.LastSuccess, probe.ReachableSince = true, p.localNow(), p.toLocalTime(c.connectedSince)
	if c.connectedSince.Before(began) {
		probe.ReachableSince = p.toLocalTime(began)
	}
	return probe
}

func (p *process) toLocalTime(at time.Time) time.Time { return at.Add(p.clockSkew) }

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
	view := c.etcdView(nodes)
	able := slices.ContainsFunc(nodes, func(node string) bool { return view.Statuses[node].Err == "" && !view.Statuses[node].Learner })
	if !c.reachable() || !able {
		view.Members = nil
		return view, errors.New("no member returned the member list")
	}
	return view, nil
}

// CertificateExpiry derives the expiry from the creation of the Node, unless a run with updates has changed it. It is called concurrently.
func (w workloads) CertificateExpiry(_ context.Context, cluster engine.Key, node string) (time.Time, error) {
	if err := w.connected(cluster); err != nil {
		return time.Time{}, err
	}
	there := w.cluster().store.Find(nodeKind.GroupKind(), types.NamespacedName{Name: node})
	if there == nil || !w.cluster().reachable() {
		return time.Time{}, fmt.Errorf("the API server on Node %s does not answer", node)
	}
	if u := w.cluster().sim.updates; u != nil && !u.expiries[node].IsZero() {
		return u.expiries[node], nil
	}
	return there.GetCreationTimestamp().Add(certificateValidity), nil
}

// etcdOperator changes the etcd membership as package workload does: it checks the quorum first, and
// etcd may still reject the change.
type etcdOperator struct{ process *process }

// refusedError carries the reason that conditions show.
type refusedError struct {
	error
	reason string
}

func (r refusedError) FailureReason() string { return r.reason }

func (o etcdOperator) Operate(_ context.Context, operation plan.Operation) error {
	p, sim := o.process, o.process.sim
	sim.interleave()
	if p.dead {
		panic(processKilled{p})
	}
	c := sim.workload
	if !c.reachable() || sim.chance(sim.apiFaults.lostRequests) {
		return errTimeout
	}
	sim.checkResponsible("changes etcd")
	switch operation := operation.(type) {
	case etcd.MoveLeader:
		if c.etcd.Leader == operation.From.ID {
			if err := c.etcd.MoveLeader(operation.To.ID); err != nil {
				return refusedError{fmt.Errorf("%s: %w", operation, rpctypes.Error(err)), "EtcdRefused"}
			}
			c.leaderSince = sim.now
		}
		sim.logf("%s %s: %s", p.name, sim.actor, operation)
	case etcdcare.Defragment:
		return sim.recovery.defragment(operation)
	case etcd.RemoveMember:
		return o.removeMember(operation)
	default:
		return fmt.Errorf("unsupported operation %T", operation)
	}
	return nil
}

func (o etcdOperator) removeMember(operation etcd.RemoveMember) error {
	p, sim, c := o.process, o.process.sim, o.process.sim.workload
	removed, exists := c.etcd.Find(operation.Member.ID)
	if !exists {
		return nil
	}
	sim.logf("%s %s: %s", p.name, sim.actor, operation)
	sim.invariants.checkMemberRemoval(member{removed, c.memberInstances[removed.ID]})
	var nodes []string
	for _, m := range c.members() {
		nodes = append(nodes, m.instance.name)
	}
	if left := c.etcdView(nodes).Without(removed.ID); !left.HasQuorum() {
		return refusedError{fmt.Errorf("%s: %s", operation, left), "QuorumWouldBeLost"}
	}
	if err := c.changeEtcd(func() error { return c.etcd.Remove(removed.ID, sim.now) }); err != nil {
		sim.logf("etcd rejects the removal: %v", rpctypes.Error(err))
		return refusedError{fmt.Errorf("%s: %w", operation, rpctypes.Error(err)), "EtcdRefused"}
	}
	if sim.chance(sim.apiFaults.lostResponses) {
		return errTimeout
	}
	return nil
}
