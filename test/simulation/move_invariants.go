// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
)

func isPausedCluster(cluster *unstructured.Unstructured) bool {
	paused, _, _ := unstructured.NestedBool(cluster.Object, "spec", "paused")
	return paused
}

// checkResponsible checks a side before it acts on machines, the workload cluster or etcd.
func (sim *simulation) checkResponsible(action string) {
	if sim != sim.home() {
		sim.reportViolation(invariantOneSideActs, "%s %s, but %s is responsible", sim.side, action, sim.home().side)
	}
}

// checkWrite checks each change on either side.
func (p *pair) checkWrite(side *simulation, before, after *unstructured.Unstructured) {
	object := after
	if after == nil {
		object = before
	}
	switch object.GetKind() {
	case clusterKind.Kind:
		p.checkCluster(side, client.ObjectKeyFromObject(object))
	case machineKind.Kind:
		deleted := before != nil && before.GetDeletionTimestamp() == nil && (after == nil || after.GetDeletionTimestamp() != nil)
		if side.actor.process == nil || before != nil && !deleted {
			return
		}
		side.checkResponsible("creates or deletes " + kindAndName(object))
		if p.changing&roleOf(object) == 0 {
			side.reportViolation(invariantMoveKeepsMachines, "%s creates or deletes %s, for which no step gave a reason", side.actor, kindAndName(object))
		}
	}
}

// checkCluster checks that a Cluster exists, and runs on at most one side. It does not use the records of the move: a side
// becomes responsible when its Cluster is not paused, or is the only one.
func (p *pair) checkCluster(side *simulation, key types.NamespacedName) {
	home := side.home()
	here, there := side.store.Find(clusterKind.GroupKind(), key), p.other(side).store.Find(clusterKind.GroupKind(), key)
	runs := here != nil && !isPausedCluster(here)
	switch {
	case here == nil && there == nil:
		side.reportViolation(invariantOneSideComplete, "no side has Cluster %s", key.Name)
	case runs && there != nil && !isPausedCluster(there):
		side.reportViolation(invariantOneSideActs, "no side has paused Cluster %s", key.Name)
	case key != clusterKey:
	case runs && p.pausedByUser:
		side.reportViolation(invariantStaysPaused, "%s ends the user's pause", side.side)
	case runs && side != home, here == nil && side == home:
		p.handOver(home, p.other(home))
	}
}

// handOver makes the other side responsible, which must know all instances.
func (p *pair) handOver(from, to *simulation) {
	to.logf("%s is responsible now", to.side)
	to.workload.sim = to
	if infrastructure := from.find(infraClusterKind, clusterName); infrastructure != nil {
		if _, blocked := infrastructure.GetAnnotations()[clusterv1.BlockMoveAnnotation]; blocked {
			to.reportViolation(invariantOneSideActs, "the provider of %s still blocks the move", from.side)
		}
	}
	for _, i := range to.cloud.runningInstances(func(i *instance) bool {
		return to.instanceOfMachine(i.name) != i || to.find(machineKind, i.name) == nil
	}) {
		to.reportViolation(invariantMoveKeepsMachines, "%s has no Machine for instance %s", to.side, i.name)
	}
}

// clusterOfWrite returns the Cluster whose pause forbids a write of the running reconcile. There is none for a class and its revisions.
func (sim *simulation) clusterOfWrite(object *unstructured.Unstructured) types.NamespacedName {
	switch key := sim.actor.key; {
	case sim.pair == nil:
	case sim.actor.kind == classKind.Kind:
		return client.ObjectKeyFromObject(object)
	case key.Namespace == fleetNamespace:
		return key
	case strings.HasPrefix(key.Name, neighbourName):
		return types.NamespacedName{Namespace: namespace, Name: neighbourName}
	}
	return clusterKey
}

// referencedNames returns all strings in the specs of a side, among which are the names in references.
func (sim *simulation) referencedNames() map[string]bool {
	names := map[string]bool{}
	for _, kind := range sim.store.Kinds() {
		for _, object := range sim.store.All(kind) {
			eachString(object.Object["spec"], func(text string) { names[text] = true })
		}
	}
	return names
}

// checkComplete checks after the last move that each cluster is on one side with all that it needs, and that the moves have left
// nothing else.
func (p *pair) checkComplete() {
	for _, side := range p.sides {
		report := func(format string, arguments ...any) {
			side.reportViolation(invariantOneSideComplete, side.side+": "+format, arguments...)
		}
		used := side.referencedNames()
		for _, object := range manifestObjects(p.start) {
			shared := strings.HasSuffix(object.GetKind(), "Template") || object.GetKind() == secretKind.Kind || object.GetKind() == classKind.Kind
			if shared && used[object.GetName()] && findSame(side.store, object) == nil {
				report("%s is missing", kindAndName(object))
			}
		}
		for _, purpose := range credentials.Purposes() {
			if name := credentials.SecretName(clusterName, purpose); side == side.home() && side.find(secretKind, name) == nil {
				report("Secret %s is missing", name)
			}
		}
		for _, kind := range side.store.Kinds() {
			for _, object := range side.store.All(kind) {
				if problem := p.remnant(side, object); problem != "" {
					report("%s %s", kindAndName(object), problem)
				}
			}
		}
	}
}

// remnant describes why an object should not be on a side as it is, or returns "".
func (p *pair) remnant(side *simulation, object *unstructured.Unstructured) string {
	for _, annotation := range []string{clusterv1.MoveAnnotation, clusterv1.PausedAnnotation, clusterv1.DeleteForMoveAnnotation} {
		if _, has := object.GetAnnotations()[annotation]; has {
			return "has the annotation " + annotation
		}
	}
	if object.GetKind() == clusterKind.Kind {
		if isPausedCluster(object) || side.fenced[client.ObjectKeyFromObject(object)] || findSame(p.other(side).store, object) != nil {
			return "is paused, fenced or on both sides"
		}
		return ""
	}
	owner := types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetLabels()[clusterv1.ClusterNameLabel]}
	if owner.Name != "" && side.store.Find(clusterKind.GroupKind(), owner) == nil && !p.reapplied[lifecycle.FirstUID(object)] {
		return "remains without its Cluster"
	}
	return ""
}
