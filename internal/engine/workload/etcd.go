// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Etcd reads the state of the etcd members on the given Nodes concurrently. It takes eight seconds at most.
// Once it has the member list, it waits for slow members only as long as the list took, so that one hanging
// member does not delay every view. The view has the status or the error of each member. The member list comes
// from the first voter that has a leader and returns it; if none does, the error states why, and the view has
// only the statuses. Without a working connection, the error is engine.ErrNotConnected with its cause.
func (c *Connections) Etcd(ctx context.Context, cluster engine.Key, nodes []string) (etcd.View, error) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return etcd.View{}, err
	}
	link.staticPods.Do(func() { go link.watchStaticPods(func() { c.events.publish(engine.WorkloadEvent{Cluster: cluster}) }) })
	link.etcd.setSettled(c.settled(ctx, cluster))
	view, err := link.etcd.view(ctx, nodes)
	if err == nil && isSplitOff(view) {
		view.Members, err = nil, fmt.Errorf("member %s runs as a cluster of its own", view.Members[0])
	}
	if err != nil {
		return view, fmt.Errorf("etcd of Cluster %s: %w", cluster, err)
	}
	return view, nil
}

// isSplitOff reports a list from a first member that has lost its data and begun again. By that list, no other Machine would have a member.
func isSplitOff(view etcd.View) bool {
	for _, answer := range view.Statuses {
		if len(view.Members) == 1 && answer.Leader != 0 && answer.Leader != view.Members[0].ID && answer.ID != view.Members[0].ID {
			return true
		}
	}
	return false
}

// statusReply is the result of reading one member's status.
type statusReply struct {
	node   string
	answer etcd.MemberStatus
	err    error
}

// memberList is the list of members, as one member returned it.
type memberList struct {
	members     []etcd.Member
	strayAlarms []string
	err         error
}

// view reads all members' statuses, and the member list from the first member that can return it.
func (e *etcdClients) view(ctx context.Context, nodes []string) (etcd.View, error) {
	ctx, cancel := context.WithTimeout(ctx, e.timing.etcdViewTimeout)
	defer cancel()
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	replies, lists := make(chan statusReply, len(nodes)), make(chan memberList, 1)
	for _, node := range nodes {
		go func() { replies <- e.status(ctx, node) }()
	}
	view := etcd.View{Statuses: map[string]etcd.MemberStatus{}}
	var candidates []string // members that may return the list and were not asked yet
	var lastErr error
	listing := false
	start := time.Now()
	var timeout <-chan time.Time // set when the list has arrived
	for waiting := len(nodes); waiting > 0 || listing; {
		select {
		case <-timeout:
			return e.addMissingStatuses(view, nodes), nil
		case r := <-replies:
			waiting--
			view.Statuses[r.node] = r.answer
			if errors.As(r.err, &caError{}) {
				// It affects all members.
				return etcd.View{}, r.err
			}
			if r.answer.Err == "" && r.answer.Leader != 0 && !r.answer.Learner {
				candidates = append(candidates, r.node)
			}
		case l := <-lists:
			listing = false
			view.Members, view.StrayAlarms = l.members, l.strayAlarms
			if l.err != nil {
				lastErr = l.err
			} else if !e.settled.Load() { // a list from a kept connection does not show how long a new one takes
				timeout = time.After(max(time.Since(start), e.timing.etcdMinWait))
			}
		}
		if view.Members == nil && !listing && len(candidates) > 0 {
			listing = true
			go func(node string) { lists <- e.listMembers(ctx, node) }(candidates[0])
			candidates = candidates[1:]
		}
	}
	if view.Members == nil {
		return view, memberListError(view, lastErr)
	}
	return view, nil
}

// addMissingStatuses sets an error for members that have not answered yet. Connections in progress continue and
// are available for the next view.
func (e *etcdClients) addMissingStatuses(view etcd.View, nodes []string) etcd.View {
	for _, node := range nodes {
		if _, answered := view.Statuses[node]; !answered {
			view.Statuses[node] = etcd.MemberStatus{Err: e.lastError(node)}
		}
	}
	return view
}

// memberListError explains why no member returned the list.
func memberListError(view etcd.View, lastErr error) error {
	if lastErr != nil {
		return fmt.Errorf("cannot read the list of members: %w", lastErr)
	}
	if len(view.Statuses) == 0 {
		return errors.New("no Node with a member is known")
	}
	var causes []string
	for _, node := range slices.Sorted(maps.Keys(view.Statuses)) {
		switch answer := view.Statuses[node]; {
		case answer.Err != "":
			causes = append(causes, node+": "+answer.Err)
		case answer.Learner:
			causes = append(causes, node+": the member is a learner")
		default:
			causes = append(causes, node+": the member has no leader")
		}
	}
	return fmt.Errorf("no member returns the list of members (%s)", strings.Join(causes, "; "))
}

// status reads the status of the member on a node.
func (e *etcdClients) status(ctx context.Context, node string) statusReply {
	answer := etcd.MemberStatus{}
	// A member returns its status without asking others, so it answers fast.
	err := e.call(ctx, node, e.timing.etcdCallTimeout/2, func(ctx context.Context, member *etcdClient) error {
		status, err := member.Status(ctx, "")
		if err != nil {
			return err
		}
		answer = etcd.MemberStatus{
			ID: status.Header.MemberId, Leader: status.Leader, Learner: status.IsLearner, Version: status.Version,
			RaftIndex: status.RaftIndex, RaftAppliedIndex: status.RaftAppliedIndex, Problems: memberProblems(status.Errors),
			Revision: status.Header.Revision, Size: status.DbSize, SizeInUse: status.DbSizeInUse, Quota: status.DbSizeQuota,
		}
		return nil
	})
	if err != nil {
		return statusReply{node, etcd.MemberStatus{Err: err.Error()}, err}
	}
	return statusReply{node: node, answer: answer}
}

// memberProblems omits alarms: each member reports the alarms of all members. The list of alarms identifies the
// affected member.
func memberProblems(reported []string) []string {
	var own []string
	for _, problem := range reported {
		if !foreign.IsEtcdAlarm(problem) {
			own = append(own, problem)
		}
	}
	return own
}

// listMembers reads the member list, which the member requests from the leader, and the alarms.
func (e *etcdClients) listMembers(ctx context.Context, node string) memberList {
	result := memberList{}
	result.err = e.call(ctx, node, e.timing.etcdCallTimeout, func(ctx context.Context, member *etcdClient) error {
		var alarms *clientv3.AlarmResponse
		var alarmsErr error
		alarmsRead := make(chan struct{})
		go func() {
			defer close(alarmsRead)
			alarms, alarmsErr = member.AlarmList(ctx)
		}()
		members, err := member.MemberList(ctx)
		<-alarmsRead
		if err := errors.Join(err, alarmsErr); err != nil {
			return err
		}
		alarmsByMember := map[uint64][]string{}
		for _, alarm := range alarms.Alarms {
			if alarm.Alarm != etcdserverpb.AlarmType_NONE {
				alarmsByMember[alarm.MemberID] = append(alarmsByMember[alarm.MemberID], alarm.Alarm.String())
			}
		}
		result.members = []etcd.Member{}
		for _, m := range members.Members {
			slices.Sort(alarmsByMember[m.ID])
			result.members = append(result.members, etcd.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, Learner: m.IsLearner, Alarms: alarmsByMember[m.ID]})
			delete(alarmsByMember, m.ID)
		}
		for _, stray := range alarmsByMember {
			result.strayAlarms = append(result.strayAlarms, stray...)
		}
		slices.Sort(result.strayAlarms)
		return nil
	})
	if result.err != nil {
		result = memberList{err: fmt.Errorf("%s: %w", node, result.err)}
	}
	return result
}

// isConnectionError reports whether a call failed because of the connection or a timeout, not because the
// member returned an error.
func isConnectionError(err error) bool {
	var answered rpctypes.EtcdError
	return !errors.As(err, &answered)
}

// callError explains why a call to a member failed.
func (e *etcdClients) callError(err error, node string) error {
	pod := metav1.NamespaceSystem + "/" + etcdPod(node)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("the member in Pod %s does not answer in time", pod)
	case foreign.PeerRefusedTLS(err):
		return fmt.Errorf("the member in Pod %s does not accept certificates of the CA in Secret %s/%s",
			pod, e.cluster.Namespace, credentials.SecretName(e.cluster.Name, credentials.EtcdCA))
	}
	return fmt.Errorf("the connection to the member in Pod %s was closed", pod)
}
