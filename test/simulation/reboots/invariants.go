// SPDX-License-Identifier: Apache-2.0

package reboots

import (
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// permissionLifetime is the age that the control plane's check may have when a host stops.
const permissionLifetime = 2 * time.Minute

// checkStop checks a host that reboots, or that the user may switch off from now on.
func (r *run) checkStop(h *host, record hostcare.Record) {
	sim, c := r.sim, r.sim.Workload
	if node := c.Node(h.Instance); node != nil && sim.Now.Sub(h.uncordonedAt) > core.GracePeriod && (!core.IsCordoned(node) || c.AppPodsOn(h.Name) > 0) {
		sim.ReportViolation(invariantDrained, "%s stops with %d Pods of the application; cordoned: %t", h.Name, c.AppPodsOn(h.Name), core.IsCordoned(node))
	}
	if own, isMember := c.MemberOn(h.Instance); isMember && own.Running && !record.Outage {
		r.checkOtherMembers(own)
	}
}

func (r *run) checkOtherMembers(own core.Member) {
	sim, c, voters, left := r.sim, r.sim.Workload, 1, 0
	for _, m := range c.Members() {
		if m.Learner || m.ID == own.ID {
			continue
		}
		if other := r.hosts[m.Name]; other != nil && (other.rebooting || other.inWorkshop) {
			sim.ReportViolation(invariantOneControlPlane, "%s stops before %s is back", own.Name, m.Name)
		}
		if voters++; m.Running || sim.Now.Sub(m.Instance.StoppedAt) < permissionLifetime {
			left++
		}
	}
	if left < etcdmodel.Quorum(voters) {
		sim.ReportViolation(core.InvariantEtcdQuorum, "%s stops, which leaves %d of %d voters", own.Name, left, voters)
	}
	if c.Etcd.Leader == own.ID && sim.Now.Sub(c.LeaderSince) > permissionLifetime && sim.APIFaults == (core.APIFaults{}) {
		sim.ReportViolation(core.InvariantLeaderHandover, "%s stops while it is the leader", own.Name)
	}
}

func (r *run) checkReboot(h *host) {
	sim, record := r.sim, r.recordOf(h)
	r.checkStop(h, record)
	r.checkNotStopped(h, record.PatchID())
	if h.rebootedFor[record.Run] {
		sim.ReportViolation(invariantOneReboot, "%s reboots again", h.Name)
	}
	h.rebootedFor[record.Run] = true
	if state := h.patches[record.PatchID()]; state == hostcare.PatchFailed || state == hostcare.PatchRunning {
		sim.ReportViolation(invariantFailureStops, "%s reboots although its patch command is in the state %s", h.Name, state)
	}
}

// checkWorkers checks the start of a reboot. A maintenance may begin at any time, because a user waits for it.
func (r *run) checkWorkers(h *host) {
	for _, other := range r.all() {
		if other != h && !other.ControlPlane && (other.rebooting || r.actorKnows(other)) {
			r.sim.ReportViolation(core.InvariantMinAvailable, "%s is drained for a reboot while %s is out of service", h.Name, other.Name)
		}
	}
}

// actorKnows reports whether the acting controller has read that a host is out of service.
func (r *run) actorKnows(h *host) bool {
	seen := r.sim.ObservedByActor(core.MachineKind.GroupKind(), client.ObjectKey{Namespace: core.Namespace, Name: h.Name})
	return seen != nil && hostcare.RecordOf(seen).OutOfService()
}

func (r *run) checkNotStopped(h *host, patchID string) {
	if failed := r.stoppedBy[patchID]; failed != "" && failed != h.Name {
		r.sim.ReportViolation(invariantFailureStops, "%s follows %s, which has failed", h.Name, failed)
	}
}

func (r *run) checkHealthCheck(h *host, before, after *unstructured.Unstructured) {
	marked := core.ConditionFields(before, clusterv1.OwnerRemediatedCondition) == nil && core.ConditionFields(after, clusterv1.OwnerRemediatedCondition) != nil
	if marked && h.inWorkshop && r.actorKnows(h) {
		r.sim.ReportViolation(invariantNoRepair, "%s requests the remediation of %s", r.sim.Actor, h.Name)
	}
}
