// SPDX-License-Identifier: Apache-2.0

package core

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

const (
	// InvariantBlockNeedsAction and InvariantNoFalseAlarm are about the verdict of slipway why, which the alerts and the waits share.
	InvariantBlockNeedsAction   = "a blocked controller needs action"
	InvariantNoFalseAlarm       = "a run without faults needs no action"
	invariantVerdictWithoutText = "the verdict reads no message"
)

const (
	// verdictInterval limits the cost of the checks. They draw no random number and schedule no event, so that they change no run.
	verdictInterval = 20 * time.Second
	// publishingTime is enough for a block to reach the status, and alarmTime is the time for which a wait accepts one.
	publishingTime, alarmTime = 15 * time.Second, 3 * time.Second
)

// ordinarySteps are neither faults nor mistakes, and ask for nothing that needs a further decision of the user.
var ordinarySteps = map[string]bool{}

// MarkOrdinary is for the init function of a kind of runs. Each other step ends the check for false alarms.
func MarkOrdinary(names ...string) {
	for _, name := range names {
		ordinarySteps[name] = true
	}
}

// IsOrdinary reports whether a step is one of MarkOrdinary.
func IsOrdinary(step Step) bool { return ordinarySteps[step.Name] }

// NoteFault is for a fault, or a need for the user's decision, that is no step.
func (sim *Simulation) NoteFault() { sim.hadFault = true }

// versionsDiffer reports whether the user has upgraded only one group of a cluster without a class. Its workers may then have to wait for the user.
func (sim *Simulation) versionsDiffer() bool {
	controlPlane, workers := sim.Find(ControlPlaneKind, ControlPlaneName), sim.Find(DeploymentKind, WorkersName)
	if sim.OfClass || controlPlane == nil || workers == nil {
		return false
	}
	one, _, _ := unstructured.NestedString(controlPlane.Object, "spec", "version")
	other, _, _ := unstructured.NestedString(workers.Object, "spec", "template", "spec", "version")
	return one != other
}

// blockedWork is an object for which the last plan of a controller was Blocked.
type blockedWork struct {
	controller string
	kind       schema.GroupKind
	key        types.NamespacedName
}

type block struct {
	outcome plan.Outcome
	process *Process
	since   time.Time
	// generation is that of the object at that time. A block reaches the status again after each change of the spec.
	generation int64
}

// verdictChecks is the state of both invariants in one management cluster.
type verdictChecks struct {
	blocks map[blockedWork]block
	// due is the time of the next check. writes and checkedAt are those of the last one, and alarmSince is the time of the first false alarm in a row.
	due, checkedAt, alarmSince time.Time
	writes, count              int
}

func (sim *Simulation) noteOutcome(kind schema.GroupKind, result engine.ReconcileResult) {
	v, work := &sim.verdicts, blockedWork{sim.Actor.Controller, kind, sim.Actor.Key}
	switch last := v.blocks[work]; {
	case result.Outcome.Kind != plan.Blocked:
		delete(v.blocks, work)
	case last.process != sim.Actor.Process || last.outcome.Reason != result.Outcome.Reason:
		if v.blocks == nil {
			v.blocks = map[blockedWork]block{}
		}
		v.blocks[work] = block{result.Outcome, sim.Actor.Process, sim.Now, sim.generationOf(work)}
	}
}

func (sim *Simulation) checkAllVerdicts(now time.Time) {
	sim.checkVerdicts(now)
	for _, side := range sim.sides {
		side.checkVerdicts(now)
	}
}

// checkVerdicts checks the present state, which lasts until the given time.
func (sim *Simulation) checkVerdicts(now time.Time) {
	v := &sim.verdicts
	if now.Before(v.due) || sim.Interleaved > 0 || sim.Violation != nil {
		return
	}
	v.due = now.Add(verdictInterval)
	// A status may be late or overwritten while requests fail, caches are stale or two processes run.
	disturbed := sim.APIFaults.active(now) || len(sim.Processes) != 1 || len(sim.Processes[0].StalledUntil) > 0
	unchanged := v.writes == sim.Writes && v.alarmSince.IsZero() && now.Sub(v.checkedAt) < 5*time.Minute
	for _, work := range slices.SortedFunc(maps.Keys(v.blocks), compareWork) {
		switch b := v.blocks[work]; {
		case b.process.Dead:
			delete(v.blocks, work)
		case disturbed:
			b.since, b.generation = now.Add(GracePeriod), sim.generationOf(work)
			v.blocks[work] = b
		case b.generation != sim.generationOf(work):
			b.since, b.generation = slices.MaxFunc([]time.Time{b.since, now}, time.Time.Compare), sim.generationOf(work)
			v.blocks[work] = b
		case now.Sub(b.since) >= publishingTime && (!unchanged || v.checkedAt.Sub(b.since) < publishingTime):
			sim.checkBlock(work, b, now)
		}
	}
	if unchanged {
		return
	}
	v.writes, v.checkedAt = sim.Writes, now
	v.count++
	cluster := sim.Find(ClusterKind, ClusterName)
	if cluster == nil || sim.hadFault && v.count%4 != 0 {
		return
	}
	tree, start := sim.subjectOf(cluster, now)
	if v.count%4 == 0 {
		if difference := verdicts.Difference(remedy.Advisor{Tree: tree}, start); difference != "" {
			sim.ReportViolation(invariantVerdictWithoutText, "with other messages (-these +other):\n%s", difference)
		}
	}
	if !sim.hadFault {
		sim.checkNoAlarm(diagnosis.Findings(tree, start), now)
	}
}

func (sim *Simulation) generationOf(work blockedWork) int64 {
	if object := sim.Store.Find(work.kind, work.key); object != nil {
		return object.GetGeneration()
	}
	return 0
}

func compareWork(a, b blockedWork) int {
	return cmp.Or(cmp.Compare(a.controller, b.controller), cmp.Compare(a.key.String(), b.key.String()))
}

func (sim *Simulation) checkBlock(work blockedWork, b block, now time.Time) {
	object := sim.Store.Find(work.kind, work.key)
	if object == nil {
		return
	}
	tree, start := sim.subjectOf(object, now)
	if found := diagnosis.Findings(tree, start); !diagnosis.NeedsAction(found) {
		sim.ReportViolation(InvariantBlockNeedsAction, "%s is %s for %s, but %s has the findings %q", work.controller, b.outcome, KindAndName(object), start,
			causes(found))
	}
}

func (sim *Simulation) checkNoAlarm(found []diagnosis.Finding, now time.Time) {
	switch v := &sim.verdicts; {
	case !diagnosis.NeedsAction(found):
		v.alarmSince = time.Time{}
	case v.alarmSince.IsZero():
		v.alarmSince, v.due = now, now.Add(alarmTime)
	default:
		sim.ReportViolation(InvariantNoFalseAlarm, "the findings are %q", causes(found))
	}
}

func causes(found []diagnosis.Finding) (list []string) {
	for _, finding := range found {
		list = append(list, string(finding.Level)+" "+diagnosis.ProblemDetails(finding.Problem))
	}
	return list
}

// subjectOf returns the Cluster of an object with its tree. An object that serves many clusters, or none, is its own subject.
func (sim *Simulation) subjectOf(object *unstructured.Unstructured, now time.Time) (clustertree.Tree, clustertree.Object) {
	tree := sim.Tree(types.NamespacedName{Namespace: object.GetNamespace(), Name: clustertree.ClusterNameOf(object)}, now)
	if tree.Cluster != nil && tree.Find(object.GetKind(), object.GetName()) != nil {
		return tree, clustertree.OfCluster(tree.Cluster)
	}
	return tree, diagnosis.Subject(&tree, object, nil)
}

// Tree returns a cluster as commands read it, but without events.
func (sim *Simulation) Tree(cluster client.ObjectKey, now time.Time) clustertree.Tree {
	var objects []*unstructured.Unstructured
	for _, kind := range append(clustertree.Kinds(), clustertree.HostClusterKind.GroupKind(), clustertree.HostMachineKind.GroupKind()) {
		for _, object := range sim.Store.All(kind) {
			if object.GetNamespace() == cluster.Namespace {
				objects = append(objects, withoutManagedFields(object))
			}
		}
	}
	tree, err := clustertree.New(objects, cluster.Name)
	if err != nil {
		sim.ReportViolation(InvariantSimulator, "read Cluster %s: %v", cluster, err)
	}
	tree.Now, tree.Window = now, windows.Of(tree.Policies, tree.Cluster, now)
	return tree
}

// withoutManagedFields saves most of the time of a conversion.
func withoutManagedFields(object *unstructured.Unstructured) *unstructured.Unstructured {
	content := maps.Clone(object.Object)
	metadata := maps.Clone(content["metadata"].(map[string]any))
	delete(metadata, "managedFields")
	content["metadata"] = metadata
	return &unstructured.Unstructured{Object: content}
}
