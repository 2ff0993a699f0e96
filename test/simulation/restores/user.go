// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"fmt"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// restoreUser writes the requests of slipway recover and slipway snapshot restore.
type restoreUser struct {
	// watching is true once the user reacts to conditions.
	watching           bool
	requests, refusals int
	// notBefore is the end of the pause after a command.
	notBefore time.Time
}

// runUser answers proposals, and asks for a restore when a condition recommends one.
func (r *Run) runUser() {
	sim, user, cluster := r.Sim, &r.user, r.Cluster()
	sim.After(sim.RandomDuration(2*time.Second, 15*time.Second), r.runUser)
	restoring := conditions.Find(cluster.Status.Conditions, clusterv1.RestoringEtcdCondition)
	needed := restoring != nil && restoring.Reason == clusterv1.RestoreBlockedReason ||
		conditions.Find(cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition) != nil
	switch request, _ := restore.RequestOf(cluster); {
	case request != nil:
		r.Answer(*request)
	case !needed || !user.watching || sim.Now.Before(user.notBefore):
	case user.refusals%3 == 2:
		r.Request(r.Snapshots[0].Name, nil) // never damaged, and fits each version
	default:
		r.Request("", nil)
	}
}

// Answer is the part of the commands after the request.
func (r *Run) Answer(request restore.Request) {
	switch sim := r.Sim; {
	case request.Refusal != "":
		sim.Logf("* the request is refused: %s", request.Refusal)
		r.user.refusals++
		sim.RemoveField(core.ClusterKind, core.ClusterName, "metadata", "annotations", clusterv1.EtcdRestoreRequestAnnotation)
	case request.Proposal == nil || request.Approved:
	case len(request.Proposal.Unfenced) > 0:
		r.fenceByHand(request.Proposal.Unfenced)
		r.Request(request.Snapshot, append(request.Fenced, request.Proposal.Unfenced...))
	default:
		request.Approved = true
		r.writeRequest(request)
	}
}

// fenceByHand retires the machines that are cut off. The user is content with machines that are off, although they may start again.
func (r *Run) fenceByHand(machines []string) {
	for _, machine := range machines {
		if i := r.Sim.InstanceOfMachine(machine); i != nil && r.Host(i.ProviderID).CutOff {
			r.Sim.Logf("* the user switches %s off", machine)
			r.Change(i, func(h *Host) { h.Off, h.Retired = true, true })
		}
	}
}

func (r *Run) Request(snapshot string, fenced []string) {
	r.user.requests++
	r.writeRequest(restore.Request{ID: fmt.Sprint(r.user.requests), Snapshot: snapshot, Fenced: fenced})
}

func (r *Run) writeRequest(request restore.Request) {
	r.user.notBefore = r.Sim.Now.Add(time.Minute)
	r.Sim.SetField(core.ClusterKind, core.ClusterName, restore.Encode(request), "metadata", "annotations", clusterv1.EtcdRestoreRequestAnnotation)
}
