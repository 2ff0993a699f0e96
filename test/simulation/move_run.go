// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/operations/move"
)

// runWithMoves moves clusters between two management clusters.
func (sim *simulation) runWithMoves(seed uint64, start initialCluster, steps []Step) {
	newPair(sim, start).run(seed, steps)
}

// pair is a run with two management clusters, which share the instances and the workload cluster.
type pair struct {
	// sim is the first side, on which the clusters start.
	sim   *simulation
	sides [2]*simulation
	start initialCluster
	// typed are the commands that wait for the end of the running one.
	typed []func()
	// unfinished is the last command if it has to be continued or rolled back.
	unfinished *command
	// nextFault hits the next command.
	nextFault commandFault
	// The targets refuse to create objects of refusedKind.
	refusedKind string
	// gitOps is the side to which a GitOps tool applies the manifests, or nil.
	gitOps *simulation
	// reapplied are the objects that were created again after a move.
	reapplied map[types.UID]bool
	// pausedByUser is true from the user's pause of the Cluster until the last move has ended.
	pausedByUser bool
	// changing has the machines that a step has given a reason to change.
	changing role
}

// newPair adds an empty management cluster to a simulation, and starts the controllers of both.
func newPair(first *simulation, start initialCluster) *pair {
	second := first.runner.newSimulation(0)
	second.timeline, second.workload, second.cloud.instances = first.timeline, first.workload, first.cloud.instances
	second.recovery, second.updates, second.mixed = first.recovery, first.updates, first.mixed
	second.ofClass, second.withPool = first.ofClass, first.withPool
	second.invariants.instanceCount, second.invariants.cleanupBlocked = first.invariants.instanceCount, first.invariants.cleanupBlocked
	second.store = first.store.NewWithSameSchemas("second")
	for _, crd := range first.store.All(crdKind) {
		second.store.Put(crd)
	}
	second.store.OnChange = second.onChange
	p := &pair{sim: first, sides: [2]*simulation{first, second}, start: start, reapplied: map[types.UID]bool{}}
	for i, side := range p.sides {
		side.pair, side.side = p, string(rune('A'+i))
		for _, name := range []string{metav1.NamespaceSystem, namespace} {
			if err := side.store.Create(side.runner.ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}); err != nil {
				side.reportViolation(invariantSimulator, "create a namespace: %v", err)
			}
		}
		side.startProcess()
	}
	return p
}

// home returns the management cluster that is responsible for the workload cluster. The user works there.
func (sim *simulation) home() *simulation { return sim.workload.sim }

func (p *pair) other(side *simulation) *simulation {
	if side == p.sides[0] {
		return p.sides[1]
	}
	return p.sides[0]
}

// run plays the steps. Then the user completes the last move, and each cluster must converge on one side.
func (p *pair) run(seed uint64, steps []Step) {
	sim, end := p.sim, p.sim.now
	for _, step := range steps {
		sim.after(step.At, func() { p.play(step) })
		if over := sim.now.Add(step.At + step.Duration); over.After(end) {
			end = over
		}
	}
	// Commands run here and not in an event, because other events run between their requests.
	for sim.violation == nil && (len(p.typed) > 0 || sim.runNext(end)) {
		if len(p.typed) > 0 {
			next := p.typed[0]
			p.typed = p.typed[1:]
			next()
		}
	}
	sim.runUntil(end)
	p.completeMove()
	home := sim.home()
	if p.pausedByUser {
		sim.runUntil(sim.now.Add(time.Minute))
		p.pausedByUser = false
		home.setField(clusterKind, clusterName, false, "spec", "paused")
	}
	if seed%5 == 0 {
		home.checkWakeups(seed, sim.now)
	}
	home.upgradeWorkers()
	p.checkComplete()
	home.checkConvergence(convergenceTimeout)
	p.checkComplete()
	for _, side := range p.sides {
		if side.ofClass {
			side.invariants.checkNoOrphans()
		}
	}
}

// completeMove repeats an unfinished command without faults, and then the move if a rollback comes too late.
func (p *pair) completeMove() {
	p.nextFault = commandFault{}
	for p.unfinished != nil && p.sim.violation == nil {
		last := p.unfinished
		p.sim.logf("* the user completes the last command")
		problems := p.execute(command{source: last.source, selection: last.selection, rollback: last.rollback && last.hit})
		if last.rollback && last.hit {
			continue
		}
		for _, problem := range problems {
			// The user would have to delete the objects that the GitOps tool has created.
			if len(p.reapplied) == 0 || !strings.Contains(problem, "the target has another") || strings.Contains(problem, string(move.Interrupted)) {
				p.sim.reportViolation(invariantMoveEnds, "%s", problem)
			}
		}
		return
	}
}

// applyMissing creates the objects of the manifests that match and that a side lacks.
func (p *pair) applyMissing(side *simulation, matches func(*unstructured.Unstructured) bool) {
	for _, object := range manifestObjects(p.start) {
		if findSame(side.store, object) != nil || !matches(object) {
			continue
		}
		side.logf("  %s: %s is applied", side.side, kindAndName(object))
		created, err := side.store.ApplyObject(object, "user", true, "")
		if err != nil {
			side.reportViolation(invariantSimulator, "apply %s: %v", kindAndName(object), err)
			return
		}
		p.reapplied[created.GetUID()] = true
	}
}
