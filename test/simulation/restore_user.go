// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/restore"
)

// restoreUser writes the requests of slipway recover and slipway snapshot restore.
type restoreUser struct {
	// watching is true once the user reacts to conditions.
	watching           bool
	requests, refusals int
	// notBefore is the end of the pause after a command.
	notBefore time.Time
}

// runUser answers proposals, and asks for a recovery when a condition recommends one.
func (r *recovery) runUser() {
	sim, user, cluster := r.sim, &r.user, r.cluster()
	sim.after(sim.randomDuration(2*time.Second, 15*time.Second), r.runUser)
	restoring := conditions.Find(cluster.Status.Conditions, clusterv1.RestoringEtcdCondition)
	needed := restoring != nil && restoring.Reason == clusterv1.RestoreBlockedReason ||
		conditions.Find(cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition) != nil
	switch request, _ := restore.RequestOf(cluster); {
	case request != nil:
		r.answer(*request)
	case !needed || !user.watching || sim.now.Before(user.notBefore):
	case user.refusals%3 == 2:
		r.request(r.snapshots[0].Name, nil) // never damaged, and fits each version
	default:
		r.request("", nil)
	}
}

// answer is the part of the commands after the request.
func (r *recovery) answer(request restore.Request) {
	switch sim := r.sim; {
	case request.Refusal != "":
		sim.logf("* the request is refused: %s", request.Refusal)
		r.user.refusals++
		sim.removeField(clusterKind, clusterName, "metadata", "annotations", clusterv1.EtcdRestoreRequestAnnotation)
	case request.Proposal == nil || request.Approved:
	case len(request.Proposal.Unfenced) > 0:
		r.fenceByHand(request.Proposal.Unfenced)
		r.request(request.Snapshot, append(request.Fenced, request.Proposal.Unfenced...))
	default:
		request.Approved = true
		r.writeRequest(request)
	}
}

// fenceByHand retires the machines that are cut off. The user is content with machines that are off, although they may start again.
func (r *recovery) fenceByHand(machines []string) {
	for _, machine := range machines {
		if i := r.sim.instanceOfMachine(machine); i != nil && r.host(i.providerID).cutOff {
			r.sim.logf("* the user switches %s off", machine)
			r.change(i, func(h *etcdHost) { h.off, h.retired = true, true })
		}
	}
}

func (r *recovery) request(snapshot string, fenced []string) {
	r.user.requests++
	r.writeRequest(restore.Request{ID: fmt.Sprint(r.user.requests), Snapshot: snapshot, Fenced: fenced})
}

func (r *recovery) writeRequest(request restore.Request) {
	r.user.notBefore = r.sim.now.Add(time.Minute)
	r.sim.setField(clusterKind, clusterName, restore.Encode(request), "metadata", "annotations", clusterv1.EtcdRestoreRequestAnnotation)
}
