// SPDX-License-Identifier: Apache-2.0

package moves

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// checkWrite checks each change on either side.
func (p *Pair) checkWrite(side *core.Simulation, before, after *unstructured.Unstructured) {
	object := after
	if after == nil {
		object = before
	}
	switch object.GetKind() {
	case core.ClusterKind.Kind:
		p.checkCluster(side, client.ObjectKeyFromObject(object))
	case core.MachineKind.Kind:
		deleted := before != nil && before.GetDeletionTimestamp() == nil && (after == nil || after.GetDeletionTimestamp() != nil)
		if side.Actor.Process == nil || before != nil && !deleted {
			return
		}
		side.CheckResponsible("creates or deletes " + core.KindAndName(object))
		if p.changing&roleOf(object) == 0 {
			side.ReportViolation(invariantMoveKeepsMachines, "%s creates or deletes %s, for which no step gave a reason", side.Actor, core.KindAndName(object))
		}
	}
}

// checkCluster checks that a Cluster exists, and runs on at most one side. It does not use the records of the move: a side
// becomes responsible when its Cluster is not paused, or is the only one.
func (p *Pair) checkCluster(side *core.Simulation, key types.NamespacedName) {
	home := side.Home()
	here, there := side.Store.Find(core.ClusterKind.GroupKind(), key), p.other(side).Store.Find(core.ClusterKind.GroupKind(), key)
	runs := here != nil && !core.IsPausedCluster(here)
	switch {
	case here == nil && there == nil:
		side.ReportViolation(invariantOneSideComplete, "no side has Cluster %s", key.Name)
	case runs && there != nil && !core.IsPausedCluster(there):
		side.ReportViolation(core.InvariantOneSideActs, "no side has paused Cluster %s", key.Name)
	case key != core.ClusterKey:
	case runs && p.pausedByUser:
		side.ReportViolation(invariantStaysPaused, "%s ends the user's pause", side.Side)
	case runs && side != home, here == nil && side == home:
		p.handOver(home, p.other(home))
	}
}

// handOver makes the other side responsible, which must know all instances.
func (p *Pair) handOver(from, to *core.Simulation) {
	to.Logf("%s is responsible now", to.Side)
	to.Workload.Sim = to
	if infrastructure := from.Find(core.InfraClusterKind, core.ClusterName); infrastructure != nil {
		if _, blocked := infrastructure.GetAnnotations()[clusterv1.BlockMoveAnnotation]; blocked {
			to.ReportViolation(core.InvariantOneSideActs, "the provider of %s still blocks the move", from.Side)
		}
	}
	for _, i := range to.Cloud.RunningInstances(func(i *core.Instance) bool {
		return to.InstanceOfMachine(i.Name) != i || to.Find(core.MachineKind, i.Name) == nil
	}) {
		to.ReportViolation(invariantMoveKeepsMachines, "%s has no Machine for instance %s", to.Side, i.Name)
	}
}

// referencedNames returns all strings in the specs of a side, among which are the names in references.
func referencedNames(sim *core.Simulation) map[string]bool {
	names := map[string]bool{}
	for _, kind := range sim.Store.Kinds() {
		for _, object := range sim.Store.All(kind) {
			core.EachString(object.Object["spec"], func(text string) { names[text] = true })
		}
	}
	return names
}

// checkComplete checks after the last move that each cluster is on one side with all that it needs, and that the moves have left
// nothing else.
func (p *Pair) checkComplete() {
	for _, side := range p.sides {
		report := func(format string, arguments ...any) {
			side.ReportViolation(invariantOneSideComplete, side.Side+": "+format, arguments...)
		}
		used := referencedNames(side)
		for _, object := range core.ManifestObjects(p.start) {
			shared := strings.HasSuffix(object.GetKind(), "Template") || object.GetKind() == core.SecretKind.Kind || object.GetKind() == core.ClassKind.Kind
			if shared && used[object.GetName()] && core.FindSame(side.Store, object) == nil {
				report("%s is missing", core.KindAndName(object))
			}
		}
		hasKeys := side == side.Home() && (!p.start.CreatedInRun || side.Workload.InitInstance != nil)
		for _, purpose := range credentials.Purposes() {
			if name := credentials.SecretName(core.ClusterName, purpose); hasKeys && side.Find(core.SecretKind, name) == nil {
				report("Secret %s is missing", name)
			}
		}
		for _, kind := range side.Store.Kinds() {
			for _, object := range side.Store.All(kind) {
				if problem := p.remnant(side, object); problem != "" {
					report("%s %s", core.KindAndName(object), problem)
				}
			}
		}
	}
}

// remnant describes why an object should not be on a side as it is, or returns "".
func (p *Pair) remnant(side *core.Simulation, object *unstructured.Unstructured) string {
	for _, annotation := range []string{clusterv1.MoveAnnotation, clusterv1.PausedAnnotation, clusterv1.DeleteForMoveAnnotation} {
		if _, has := object.GetAnnotations()[annotation]; has {
			return "has the annotation " + annotation
		}
	}
	if object.GetKind() == core.ClusterKind.Kind {
		if core.IsPausedCluster(object) || p.fenced[side][client.ObjectKeyFromObject(object)] || core.FindSame(p.other(side).Store, object) != nil {
			return "is paused, fenced or on both sides"
		}
		return ""
	}
	owner := types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetLabels()[clusterv1.ClusterNameLabel]}
	if owner.Name != "" && side.Store.Find(core.ClusterKind.GroupKind(), owner) == nil && !p.reapplied[lifecycle.FirstUID(object)] {
		return "remains without its Cluster"
	}
	return ""
}
