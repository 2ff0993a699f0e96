// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Reasons of failed etcd operations in conditions.
const (
	// quorumWouldBeLostReason: the remaining members would have no quorum.
	quorumWouldBeLostReason = "QuorumWouldBeLost"
	// etcdUnreachableReason: the member list cannot be read, or the member that has to execute the operation
	// does not answer.
	etcdUnreachableReason = "EtcdUnreachable"
	// etcdMemberUnhealthyReason: the new leader would be unhealthy.
	etcdMemberUnhealthyReason = "EtcdMemberUnhealthy"
	// etcdRefusedReason: etcd itself refused the operation.
	etcdRefusedReason = "EtcdRefused"
)

// EtcdOperator executes the operations of the packages etcd and etcdcare.
type EtcdOperator struct{ connections *Connections }

var _ engine.Operator = EtcdOperator{}

// NewEtcdOperator returns an operator that uses the given connections.
func NewEtcdOperator(connections *Connections) EtcdOperator { return EtcdOperator{connections} }

// Operate reads the members again before it executes the operation, because the plan may be outdated. It takes
// twelve seconds at most, plus etcdCareTimeout for long operations. Errors have a FailureReason, except for engine.ErrNotConnected.
func (o EtcdOperator) Operate(ctx context.Context, operation plan.Operation) error {
	switch operation := operation.(type) {
	case etcd.MoveLeader:
		return o.moveLeader(ctx, operation)
	case etcd.RemoveMember:
		return o.removeMember(ctx, operation)
	case etcdcare.Compact:
		return o.compact(ctx, operation)
	case etcdcare.Defragment:
		return o.defragment(ctx, operation)
	case etcdcare.ClearNoSpace:
		return o.clearNoSpace(ctx, operation)
	default:
		return fmt.Errorf("execute %T: unknown etcd operation", operation)
	}
}

func (o EtcdOperator) moveLeader(ctx context.Context, move etcd.MoveLeader) error {
	view, err := o.view(ctx, move.Cluster, move.Nodes)
	if err != nil {
		return err
	}
	leader, ok := view.Leader()
	if !ok {
		return errorWithReason{etcdUnreachableReason, fmt.Errorf("no member of etcd in cluster %s leads at the moment", move.Cluster)}
	}
	if leader.ID != move.From.ID {
		return nil
	}
	to, listed := view.MemberByID(move.To.ID)
	if !listed {
		return errorWithReason{etcdMemberUnhealthyReason, fmt.Errorf("member %s of cluster %s cannot lead: it is not listed any more", move.To, move.Cluster)}
	}
	if problem := view.Problem(to); problem != "" {
		return errorWithReason{etcdMemberUnhealthyReason, fmt.Errorf("member %s of cluster %s cannot lead: %s", to, move.Cluster, problem)}
	}
	if answer := view.Statuses[view.NodeOf(leader)]; answer.Err != "" {
		return errorWithReason{etcdUnreachableReason, fmt.Errorf("the leader %s of cluster %s cannot transfer the leadership: %s", leader, move.Cluster, answer.Err)}
	}
	err = o.call(ctx, move.Cluster, view.NodeOf(leader), func(ctx context.Context, member *etcdClient) error {
		_, err := member.MoveLeader(ctx, to.ID)
		return err
	})
	if errors.Is(err, rpctypes.ErrNotLeader) {
		return nil
	}
	return operationError(err, "transfer the leadership", leader, move.Cluster)
}

func (o EtcdOperator) removeMember(ctx context.Context, remove etcd.RemoveMember) error {
	view, err := o.view(ctx, remove.Cluster, remove.Nodes)
	if err != nil {
		return err
	}
	member, listed := view.MemberByID(remove.Member.ID)
	if !listed {
		return nil
	}
	if left := view.Without(member.ID); !left.HasQuorum() {
		return errorWithReason{quorumWouldBeLostReason, fmt.Errorf("member %s of cluster %s is not removed: without it etcd would have %s", member, remove.Cluster, left)}
	}
	healthy := view.HealthyVoters()
	by := slices.IndexFunc(healthy, func(m etcd.Member) bool { return m.ID != member.ID })
	if by < 0 {
		return errorWithReason{quorumWouldBeLostReason, fmt.Errorf("member %s of cluster %s is not removed: no other member is healthy", member, remove.Cluster)}
	}
	err = o.call(ctx, remove.Cluster, view.NodeOf(healthy[by]), func(ctx context.Context, other *etcdClient) error {
		_, err := other.MemberRemove(ctx, member.ID)
		return err
	})
	if errors.Is(err, rpctypes.ErrMemberNotFound) {
		return nil
	}
	return operationError(err, fmt.Sprintf("remove member %s", member), healthy[by], remove.Cluster)
}

func (o EtcdOperator) view(ctx context.Context, cluster engine.Key, nodes []string) (etcd.View, error) {
	view, err := o.connections.Etcd(ctx, cluster, nodes)
	if err != nil && !errors.Is(err, engine.ErrNotConnected) {
		return view, errorWithReason{etcdUnreachableReason, err}
	}
	return view, err
}

func (o EtcdOperator) call(ctx context.Context, cluster engine.Key, node string, call func(context.Context, *etcdClient) error) error {
	link, err := o.connections.connection(cluster).currentLink()
	if err != nil {
		return err
	}
	return link.etcd.call(ctx, node, link.etcd.timing.etcdCallTimeout, call)
}

// operationError names the member, the operation and the cause.
func operationError(err error, what string, by etcd.Member, cluster engine.Key) error {
	if err == nil || errors.Is(err, engine.ErrNotConnected) {
		return err
	}
	reason := etcdUnreachableReason
	if !isConnectionError(err) {
		reason = etcdRefusedReason
	}
	return errorWithReason{reason, fmt.Errorf("member %s of cluster %s did not %s: %w", by, cluster, what, err)}
}

// errorWithReason is an error with a reason for conditions.
type errorWithReason struct {
	reason string
	error
}

func (r errorWithReason) FailureReason() string { return r.reason }
func (r errorWithReason) Unwrap() error         { return r.error }
