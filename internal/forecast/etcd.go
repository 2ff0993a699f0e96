// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// etcdMembers are the simulated etcd members of a workload cluster. They are named after their Nodes.
type etcdMembers struct {
	etcdmodel.Cluster
	// failures explains, by Node, why a stopped member does not answer.
	failures map[string]string
}

// simulatedEtcdVersion is the version that members report.
const simulatedEtcdVersion = "3.6.0"

func peerURL(node string) string { return "https://" + node + ":2380" }

// join adds and starts a member, as kubeadm does. All but the first are learners.
func (m *etcdMembers) join(node string, now time.Time) error {
	id, err := m.Add(peerURL(node), len(m.Members) > 0, now)
	if err != nil {
		return err
	}
	m.Start(id, node, now)
	return nil
}

// stop stops a member, which then answers with the given error.
func (m *etcdMembers) stop(node, reason string) {
	m.failures[node] = reason
	if member, exists := m.FindByName(node); exists {
		m.Stop(member.ID)
	}
}

// view returns the answers of the members on the given Nodes.
func (m *etcdMembers) view(nodes []string) etcd.View {
	view := etcd.View{Statuses: map[string]etcd.MemberStatus{}}
	for _, member := range m.Members {
		view.Members = append(view.Members, etcd.Member{ID: member.ID, Name: member.Name, PeerURLs: []string{member.PeerURL}, Learner: member.Learner})
	}
	for _, node := range nodes {
		member, exists := m.FindByName(node)
		switch {
		case !exists:
			view.Statuses[node] = etcd.MemberStatus{Err: "no member runs on Node " + node}
		case !member.Running:
			view.Statuses[node] = etcd.MemberStatus{Err: m.failures[node]}
		default:
			view.Statuses[node] = etcd.MemberStatus{ID: member.ID, Leader: m.Leader, Learner: member.Learner, Version: simulatedEtcdVersion, RaftIndex: 1, RaftAppliedIndex: 1}
		}
	}
	return view
}

// etcdOperator carries out the operations of package etcd on simulated members.
type etcdOperator struct{ simulator *Simulator }

// Operate implements engine.Operator.
func (o etcdOperator) Operate(_ context.Context, operation plan.Operation) error {
	var err error
	var c *workloadCluster
	switch operation := operation.(type) {
	case etcd.MoveLeader:
		c = o.simulator.clusters[operation.Cluster]
		if c != nil {
			err = c.members.MoveLeader(operation.To.ID)
		}
	case etcd.RemoveMember:
		c = o.simulator.clusters[operation.Cluster]
		if c != nil {
			err = c.members.Remove(operation.Member.ID, o.simulator.now)
		}
	default:
		return fmt.Errorf("%s: unknown operation %T", operation, operation)
	}
	if c == nil {
		return fmt.Errorf("%s: the workload cluster does not exist", operation)
	}
	if err != nil && !errors.Is(err, rpctypes.ErrGRPCMemberNotFound) {
		return fmt.Errorf("%s: %w", operation, rpctypes.Error(err))
	}
	c.etcdChanged()
	return nil
}
