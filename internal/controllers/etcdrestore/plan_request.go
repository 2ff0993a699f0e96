// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"slices"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// requestLifetime keeps an approval from taking effect much later, as after a pause, or from a backup of the management cluster.
const requestLifetime = 30 * time.Minute

func hasExpiredRequest(s state) bool {
	if s.request == nil {
		return hasRequest(s.Cluster)
	}
	return (s.request.Proposal != nil || s.request.Refusal != "") && s.Now.Sub(s.request.Answered) > requestLifetime
}

func dropRequest(s state) plan.Decision {
	return plan.Act("DroppingRequest", "", append(forgetUnusedKeys(s),
		annotate(kind, s.Cluster, "the request has expired or is not valid", map[string]string{clusterv1.EtcdRestoreRequestAnnotation: ""}))...)
}

func forgetUnusedKeys(s state) []plan.Action {
	if s.running != nil {
		return nil
	}
	return forgetKeys(s)
}

// answer proposes, refuses, or begins an approved restore if its proposal still holds.
func answer(s state) plan.Decision {
	request := *s.request
	proposal, refusal := propose(s, request)
	switch {
	case refusal != "" || request.Proposal == nil:
	case !proposal.SameEffect(*request.Proposal) || len(proposal.Unfenced) > 0:
		refusal = "the Machines or the snapshots have changed since the proposal; repeat the command"
	case s.LastFailure.OfOperation(restore.Verify{}):
		refusal = s.LastFailure.Message
	default:
		return begin(s, proposal, request.ID)
	}
	request.Answered = s.Now.UTC().Truncate(time.Second)
	request.Approved = false
	request.Refusal = refusal
	request.Proposal = nil
	if refusal == "" {
		request.Proposal = &proposal
	}
	return plan.Act("AnsweringRequest", "", append(forgetUnusedKeys(s),
		annotate(kind, s.Cluster, "a restore is requested", map[string]string{clusterv1.EtcdRestoreRequestAnnotation: restore.Encode(request)}))...)
}

// begin writes the record only if the whole snapshot can be read.
func begin(s state, proposal restore.Proposal, request string) plan.Decision {
	record := restore.Record{Proposal: proposal, ID: s.Now.Unix(), Request: request, Step: restore.Fencing, Since: s.Now.UTC().Truncate(time.Second)}
	record.Notes = nil
	if s.last != nil {
		record.ID = max(record.ID, s.last.ID+1)
	}
	record.Volumes, record.Before = pendingVolumes(s, record), claimsBefore(s, proposal)
	if s.running != nil { // the machines that it has deleted may still return
		deleted := slices.DeleteFunc(slices.Clone(s.running.Lost), func(name string) bool { return s.machine(name) != nil })
		record.Lost = slices.Concat(record.Lost, deleted)
	}
	var actions []plan.Action
	if source := proposal.Snapshot; source != nil {
		record.Snapshot = &restore.Snapshot{Name: source.Name, Time: source.Time}
		if !proposal.Manual {
			verify := restore.Verify{Cluster: plan.RefTo(kind, s.Cluster), Snapshot: source.Name}
			actions = append(actions, operate(verify, "a damaged snapshot must be found before the control plane stops"))
		}
	}
	reason := "a user has approved the restore"
	if request == "" {
		reason = "the provider proves that the quorum is lost, and the policy allows a recovery; recent writes may be lost"
	}
	return act("", append(actions, annotate(kind, s.Cluster, reason, map[string]string{
		clusterv1.EtcdRestoreRequestAnnotation: "", clusterv1.EtcdRestoreAnnotation: restore.Encode(record),
	}))...)
}
