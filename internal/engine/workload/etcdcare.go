// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
)

// etcdCareTimeout limits the wait for a compaction or a defragmentation. The member continues after it.
const etcdCareTimeout = 2 * time.Minute

// snapshotWait is shorter than the pause between two members, which counts from the plan.
const snapshotWait = 20 * time.Second

func (o EtcdOperator) defragment(ctx context.Context, operation etcdcare.Defragment) error {
	if err := o.awaitSnapshots(ctx, operation.Cluster); err != nil {
		return err
	}
	view, err := o.view(ctx, operation.Cluster, operation.Nodes)
	if err != nil {
		return err
	}
	if refusal := operation.Refusal(view); refusal != "" {
		return errorWithReason{etcdMemberUnhealthyReason, fmt.Errorf("member %s of cluster %s is not defragmented: %s", operation.Member, operation.Cluster, refusal)}
	}
	err = o.callOnce(ctx, operation.Cluster, view.NodeOf(operation.Member), func(ctx context.Context, member *etcdClient) error {
		_, err := member.Defragment(ctx, "")
		return err
	})
	return operationError(err, "finish its defragmentation", operation.Member, operation.Cluster)
}

// awaitSnapshots keeps a slow store from stopping a member: a defragmentation blocks all requests while it waits for open reads.
func (o EtcdOperator) awaitSnapshots(ctx context.Context, cluster engine.Key) error {
	link, err := o.connections.connection(cluster).currentLink()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, snapshotWait)
	defer cancel()
	if !waitFor(ctx, func() bool { return link.etcd.snapshots.Load() == 0 }) {
		return errorWithReason{etcdRefusedReason, fmt.Errorf("etcd of cluster %s is defragmented later, because a snapshot is being read", cluster)}
	}
	return nil
}

func (o EtcdOperator) compact(ctx context.Context, operation etcdcare.Compact) error {
	voter, node, err := o.voterUnlessCorrupt(ctx, operation.Scope)
	if err != nil {
		return err
	}
	err = o.callOnce(ctx, operation.Cluster, node, func(ctx context.Context, member *etcdClient) error {
		_, err := member.Compact(ctx, operation.Revision, clientv3.WithCompactPhysical())
		return err
	})
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return operationError(err, "compact the history", voter, operation.Cluster)
}

func (o EtcdOperator) clearNoSpace(ctx context.Context, operation etcdcare.ClearNoSpace) error {
	voter, node, err := o.voterUnlessCorrupt(ctx, operation.Scope)
	if err != nil {
		return err
	}
	err = o.call(ctx, operation.Cluster, node, func(ctx context.Context, member *etcdClient) error {
		list, err := member.AlarmList(ctx)
		if err != nil {
			return err
		}
		for _, alarm := range list.Alarms {
			if alarm.Alarm != etcdserverpb.AlarmType_NOSPACE {
				continue
			}
			if _, err := member.AlarmDisarm(ctx, (*clientv3.AlarmMember)(alarm)); err != nil {
				return err
			}
		}
		return nil
	})
	return operationError(err, "clear the alarm", voter, operation.Cluster)
}

// voterUnlessCorrupt returns a voter that can pass a request to the whole cluster, and its Node.
func (o EtcdOperator) voterUnlessCorrupt(ctx context.Context, scope etcdcare.Scope) (etcd.Member, string, error) {
	view, err := o.view(ctx, scope.Cluster, scope.Nodes)
	if err != nil {
		return etcd.Member{}, "", err
	}
	if etcdcare.Raised(view, etcdcare.Corrupt) {
		return etcd.Member{}, "", errorWithReason{etcdMemberUnhealthyReason, fmt.Errorf("etcd of cluster %s has raised the alarm CORRUPT", scope.Cluster)}
	}
	for _, voter := range view.Voters() {
		if node := view.NodeOf(voter); view.Statuses[node].Leader != 0 {
			return voter, node, nil
		}
	}
	return etcd.Member{}, "", errorWithReason{etcdUnreachableReason, fmt.Errorf("no member of etcd in cluster %s has a leader", scope.Cluster)}
}

// callOnce runs a long call without a retry, which would block the member again. It has a connection of its own, because a status
// request that the blocked member does not answer closes the shared one.
func (o EtcdOperator) callOnce(ctx context.Context, cluster engine.Key, node string, call func(context.Context, *etcdClient) error) error {
	link, err := o.connections.connection(cluster).currentLink()
	if err != nil {
		return err
	}
	dialing, cancel := context.WithTimeout(ctx, link.etcd.timing.etcdDialTimeout)
	defer cancel()
	member, err := link.etcd.dial(dialing, node)
	if err != nil {
		return errors.New(portErrorMessage(err, node, etcdPod(node), etcdPort))
	}
	defer member.Close()
	return callWithTimeout(ctx, etcdCareTimeout, member, call)
}
