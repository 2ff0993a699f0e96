// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// handover is the time that one controller may need, with faults, to carry out the decision of another.
const handover = 3 * time.Minute

// checkStart judges each write of a controller.
func (r *run) checkStart(sim *core.Simulation, before, after *unstructured.Unstructured) {
	if sim.Actor.Process == nil || after == nil {
		return
	}
	work, decided := "", sim.Actor.StartedAt
	switch {
	case after.GetKind() != core.MachineKind.Kind:
		if before != nil && clusterVersion(before) != clusterVersion(after) {
			work = "changes the version of"
		}
	case controlPlane.has(after) && slices.ContainsFunc(controlPlane.members(sim), r.expiresSoon):
	case before == nil || before.GetDeletionTimestamp() == nil && after.GetDeletionTimestamp() != nil:
		work = r.replacement(sim.Store.Typed(after).(*clusterv1.Machine))
		if sim.Actor.Kind == clusterv1.MachineSetKind || sim.Actor.Kind == clusterv1.MachinePoolKind {
			decided = decided.Add(-handover)
		}
	case inplace.RecordOf(after).Active() && !inplace.RecordOf(before).Active() && !inplace.RecordOf(before).Damaged:
		work = "begins the update of"
	}
	if work == "" {
		return
	}
	sim.Logf("planned work: %s %s %s", sim.Actor, work, core.KindAndName(after))
	if !slices.ContainsFunc(r.allowed, func(p period) bool { return !sim.Now.Before(p.from) && decided.Before(p.until) }) {
		sim.ReportViolation(invariantInWindow, "%s %s %s at %s", sim.Actor, work, core.KindAndName(after), sim.Now.Format(time.RFC3339))
	}
}

// clusterVersion returns the version of a control plane or a topology.
func clusterVersion(object *unstructured.Unstructured) string {
	own, _, _ := unstructured.NestedString(object.Object, "spec", "version")
	ofTopology, _, _ := unstructured.NestedString(object.Object, "spec", "topology", "version")
	return own + ofTopology
}

// replacement describes the creation or deletion of a Machine that takes its group away from its number; empty for others.
func (r *run) replacement(machine *clusterv1.Machine) string {
	g := groups[slices.IndexFunc(groups, func(g group) bool { return g.has(machine) })]
	active, repaired := 0, 0
	for _, member := range g.members(r.sim) {
		if member.DeletionTimestamp == nil {
			active++
		} else if isUnhealthy(member) {
			repaired++
		}
	}
	switch replicas := g.recentReplicas(r.sim); {
	case machine.DeletionTimestamp == nil && active > slices.Max(replicas):
		return "creates the successor"
	case machine.DeletionTimestamp == nil && g.isFirstOfVersion(r.sim, machine):
		return "brings a new version with"
	case machine.DeletionTimestamp != nil && active+repaired < slices.Min(replicas) && machine.Status.NodeRef.IsDefined() && !isUnhealthy(machine):
		return "deletes, without a successor,"
	}
	return ""
}

func isUnhealthy(machine *clusterv1.Machine) bool {
	return meta.IsStatusConditionFalse(machine.Status.Conditions, clusterv1.HealthCheckSucceededCondition) || inplace.RecordOf(machine).Damaged
}

func (r *run) expiresSoon(machine *clusterv1.Machine) bool {
	expires, err := time.Parse(time.RFC3339, machine.Annotations[clusterv1.MachineCertificatesExpiryDateAnnotation])
	return err == nil && expires.Before(r.sim.Now.AddDate(0, 0, 30))
}

// checkBefore checks the last minutes before a window, by which repairs, scaling and begun work must have ended.
func (r *run) checkBefore(next period) {
	const quiet = 6 * time.Minute
	sim, requests := r.sim, 0
	sim.After(next.from.Sub(sim.Now)-quiet, func() { requests = sim.WriteRequests })
	sim.After(next.from.Sub(sim.Now)-time.Second, func() {
		for _, g := range groups {
			if owner := sim.Find(g.kind, g.name); owner != nil && (!g.canJoin(sim) || !r.checkComplete(g, owner)) {
				return
			}
		}
		if sim.WriteRequests > requests {
			sim.ReportViolation(invariantHeldIsQuiet, "%d write requests in %s", sim.WriteRequests-requests, quiet)
		}
		for _, which := range []string{clusterv1.RollingOutCondition, clusterv1.RotatingAuthoritiesCondition} {
			shown := core.ConditionFields(sim.Find(core.ClusterKind, core.ClusterName), which)
			if shown["status"] == "True" && (shown["reason"] != maintenancev1.WaitingForWindowReason || !core.Mentions(shown, next.shown)) {
				sim.ReportViolation(invariantHeldIsQuiet, "the next opening is %s, and the Cluster reports %v", next.shown, shown)
			}
		}
	})
}

func (r *run) checkComplete(g group, owner *unstructured.Unstructured) bool {
	members := g.members(r.sim)
	complete := len(members) == replicasOf(owner) && !slices.ContainsFunc(members, func(machine *clusterv1.Machine) bool {
		return !meta.IsStatusConditionTrue(machine.Status.Conditions, clusterv1.AvailableCondition) || inplace.RecordOf(machine).Active() || r.expiresSoon(machine)
	})
	if !complete {
		r.sim.ReportViolation(invariantNothingElse, "%s has %d of %d Machines, or one that needs work%s",
			g.name, len(members), replicasOf(owner), r.sim.ConditionMessages())
	}
	return complete
}
