// SPDX-License-Identifier: Apache-2.0

package moves

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// play moves clusters between two management clusters.
func play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	NewPair(sim, start).run(seed, steps)
}

// Pair is a run with two management clusters, which share the instances and the workload cluster.
type Pair struct {
	// sim is the first side, on which the clusters start.
	sim   *core.Simulation
	sides [2]*core.Simulation
	start core.InitialCluster
	// fenced has the Clusters that only a move may create on a side; nil until a move installs the fence there.
	fenced map[*core.Simulation]map[types.NamespacedName]bool
	// typed are the commands that wait for the end of the running one.
	typed []func()
	// unfinished is the last command if it has to be continued or rolled back.
	unfinished *command
	// nextFault hits the next command.
	nextFault commandFault
	// The targets refuse to create objects of refusedKind.
	refusedKind string
	// gitOps is the side to which a GitOps tool applies the manifests, or nil.
	gitOps *core.Simulation
	// reapplied are the objects that were created again after a move.
	reapplied map[types.UID]bool
	// pausedByUser is true from the user's pause of the Cluster until the last move has ended.
	pausedByUser bool
	// changing has the machines that a step has given a reason to change.
	changing role
}

// NewPair adds an empty management cluster to a simulation, and starts the controllers of both.
func NewPair(first *core.Simulation, start core.InitialCluster) *Pair {
	p := &Pair{sim: first, start: start, reapplied: map[types.UID]bool{}, fenced: map[*core.Simulation]map[types.NamespacedName]bool{}}
	first.Attach(p)
	// It is first, because the other hooks ask which side is responsible.
	first.Hooks.OnChange = slices.Insert(first.Hooks.OnChange, 0, p.checkWrite)
	p.sides = [2]*core.Simulation{first, first.AddSide()}
	for _, side := range p.sides {
		for _, name := range []string{metav1.NamespaceSystem, core.Namespace} {
			if err := side.Store.Create(side.Runner.Context, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}); err != nil {
				side.ReportViolation(core.InvariantSimulator, "create a namespace: %v", err)
			}
		}
		side.StartProcess()
	}
	return p
}

func pairOf(sim *core.Simulation) *Pair { return core.StateOf[Pair](sim) }

func (p *Pair) other(side *core.Simulation) *core.Simulation {
	if side == p.sides[0] {
		return p.sides[1]
	}
	return p.sides[0]
}

// run plays the steps. Then the user completes the last move, and each cluster must converge on one side.
func (p *Pair) run(seed uint64, steps []core.Step) {
	sim, end := p.sim, p.sim.Now
	for _, step := range steps {
		sim.After(step.At, func() { p.play(step) })
		if over := sim.Now.Add(step.At + step.Duration); over.After(end) {
			end = over
		}
	}
	// Commands run here and not in an event, because other events run between their requests.
	for sim.Violation == nil && (len(p.typed) > 0 || sim.RunNext(end)) {
		if len(p.typed) > 0 {
			next := p.typed[0]
			p.typed = p.typed[1:]
			next()
		}
	}
	sim.RunUntil(end)
	p.completeMove()
	home := sim.Home()
	if p.pausedByUser {
		sim.RunUntil(sim.Now.Add(time.Minute))
		p.pausedByUser = false
		home.SetField(core.ClusterKind, core.ClusterName, false, "spec", "paused")
	}
	if seed%5 == 0 {
		home.CheckWakeups(seed, sim.Now)
	}
	home.UpgradeWorkers()
	p.checkComplete()
	home.CheckConvergence(core.ConvergenceTimeout)
	p.checkComplete()
	for _, side := range p.sides {
		if side.OfClass {
			side.Invariants.CheckNoOrphans()
		}
	}
}

// completeMove repeats an unfinished command without faults, and then the move if a rollback comes too late.
func (p *Pair) completeMove() {
	p.nextFault = commandFault{}
	for p.unfinished != nil && p.sim.Violation == nil {
		last := p.unfinished
		p.sim.Logf("* the user completes the last command")
		problems := p.execute(command{source: last.source, selection: last.selection, rollback: last.rollback && last.hit})
		if last.rollback && last.hit {
			continue
		}
		for _, problem := range problems {
			// The user would have to delete the objects that the GitOps tool has created.
			if len(p.reapplied) == 0 || !strings.Contains(problem, "the target has another") || strings.Contains(problem, string(move.Interrupted)) {
				p.sim.ReportViolation(invariantMoveEnds, "%s", problem)
			}
		}
		return
	}
}

// AllowChanges is for runs in which other operations replace machines.
func (p *Pair) AllowChanges() { p.changing = workerRole | controlPlaneRole }

// RunTyped runs the commands that wait, and rolls each unfinished one back. Call it between events, because others run between its requests.
func (p *Pair) RunTyped() {
	for ; len(p.typed) > 0; p.typed = p.typed[1:] {
		p.typed[0]()
		if last := p.unfinished; last != nil {
			p.execute(command{source: last.source, selection: last.selection, rollback: true})
		}
		p.unfinished = nil
	}
}

// applyMissing creates the objects of the manifests that match and that a side lacks.
func (p *Pair) applyMissing(side *core.Simulation, matches func(*unstructured.Unstructured) bool) {
	for _, object := range core.ManifestObjects(p.start) {
		if core.FindSame(side.Store, object) != nil || !matches(object) {
			continue
		}
		side.Logf("  %s: %s is applied", side.Side, core.KindAndName(object))
		created, err := side.Store.ApplyObject(object, "user", true, "")
		if err != nil {
			side.ReportViolation(core.InvariantSimulator, "apply %s: %v", core.KindAndName(object), err)
			return
		}
		p.reapplied[created.GetUID()] = true
	}
}
