// SPDX-License-Identifier: Apache-2.0

package core

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
)

// Process runs all controllers with its own caches.
type Process struct {
	Sim      *Simulation
	Name     string
	Steppers []*engine.Stepper
	Cache    *apistore.Store
	// Starts is nil without Hooks.StartLimit.
	Starts *engine.StartQueue
	// changesSeen is the number of changes by kind that the cache shows. catchUpScheduled is true for
	// kinds with newer changes.
	changesSeen      map[schema.GroupKind]int
	catchUpScheduled map[schema.GroupKind]bool
	// StalledUntil is set for kinds whose watch is interrupted.
	StalledUntil map[schema.GroupKind]time.Time
	// queue holds the time at which each object is due.
	queue     map[workItem]time.Time
	failures  map[workItem]int
	busy      []bool
	startedAt time.Time
	// clockSkew is added to simulated time.
	clockSkew time.Duration
	Dead      bool
	// WritesLeft is the number of writes before the process dies; -1 if it does not.
	WritesLeft int
	// workloadEvents are the events that Subscribe delivers.
	workloadEvents []engine.WorkloadEvent
}

type workItem struct {
	stepper int
	key     types.NamespacedName
}

// processKilled is the panic value that ends the reconcile of a killed process.
type processKilled struct{ *Process }

// StartProcess starts a process, which lists all objects and reconciles each of them.
func (sim *Simulation) StartProcess() *Process {
	sim.processesStarted++
	p := &Process{
		Sim: sim, Name: fmt.Sprintf("p%d", sim.processesStarted), Cache: sim.Store.NewWithSameSchemas("cache"), startedAt: sim.Now, WritesLeft: -1,
		changesSeen: map[schema.GroupKind]int{}, catchUpScheduled: map[schema.GroupKind]bool{}, StalledUntil: map[schema.GroupKind]time.Time{},
		queue: map[workItem]time.Time{}, failures: map[workItem]int{},
	}
	for _, kind := range sim.Store.Kinds() {
		for _, object := range sim.Store.All(kind) {
			p.Cache.Put(object)
		}
	}
	for kind, changes := range sim.History {
		p.changesSeen[kind] = len(changes)
	}
	governor := newGovernor(p)
	bench := engine.StepperOptions{
		Scheme: sim.Store.Scheme(), Cache: p.Cache, APIReader: &apiClient{Client: sim.Store, process: p}, Writer: &apiClient{Client: sim.Store, process: p},
		Now: p.LocalNow, Workloads: workloads{p}, Operators: map[string]engine.Operator{etcd.System: etcdOperator{p}}, Governor: governor, OmitText: true,
		EventRecorder: &secretScanner{sim: sim}, Log: &secretScanner{sim: sim},
	}
	if sim.Hooks.StartLimit > 0 {
		p.Starts = engine.NewStartQueue(sim.Hooks.StartLimit, p.LocalNow, p.afterIfAlive)
		bench.Starts, bench.Wake = p.Starts, p.Wake
	}
	if sim.Hooks.Addons != nil {
		bench.Workloads = addonWorkloads{workloads{p}}
	}
	if sim.Side != "" {
		p.Name = sim.Side + "/" + p.Name
	}
	controllers := sim.controllers(sim.NextVersion)
	for _, hook := range sim.Hooks.OnStart {
		controllers = append(controllers, hook(p, bench.Operators)...)
	}
	for i, controller := range controllers {
		stepper := controller(bench)
		p.Steppers = append(p.Steppers, stepper)
		for _, object := range sim.Store.All(stepper.Kind().GroupKind()) {
			p.Enqueue(i, types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}, sim.RandomDuration(0, 2*time.Second))
		}
	}
	p.busy = make([]bool, len(p.Steppers))
	sim.Processes = append(sim.Processes, p)
	sim.Logf("%s: starts", p.Name)
	sim.After(connectionDelay, func() {
		if sim.Workload.Connected {
			p.deliver(engine.WorkloadEvent{Cluster: ClusterKey})
		}
	})
	return p
}

func (sim *Simulation) controllers(next bool) []forecast.Controller {
	controllers := sim.Runner.Controllers(next)
	if sim.OfClass { // the other runs stay as they are without these controllers
		controllers = append(controllers, classControllers(next)...)
	}
	if sim.withPool {
		controllers = append(controllers, poolControllers(next)...)
	}
	for _, hook := range sim.Hooks.Controllers {
		controllers = hook(controllers, next)
	}
	return controllers
}

func (p *Process) LocalNow() time.Time { return p.Sim.Now.Add(p.clockSkew) }

func (p *Process) afterIfAlive(pause time.Duration, do func()) {
	p.Sim.After(pause, func() {
		if !p.Dead {
			do()
		}
	})
}

func (p *Process) Kill(why string) {
	if p.Dead {
		return
	}
	p.Dead = true
	sim := p.Sim
	sim.Logf("%s: dies%s", p.Name, why)
	for i, other := range sim.Processes {
		if other == p {
			sim.Processes = append(sim.Processes[:i:i], sim.Processes[i+1:]...)
			break
		}
	}
	if len(sim.Processes) == 0 {
		sim.After(sim.RandomDuration(time.Second, 15*time.Second), func() {
			if len(sim.Processes) == 0 {
				sim.StartProcess()
			}
		})
	}
}

// scheduleCatchUp updates the cache of a kind after a random lag.
func (p *Process) scheduleCatchUp(kind schema.GroupKind) {
	if p.catchUpScheduled[kind] || p.Dead {
		return
	}
	p.catchUpScheduled[kind] = true
	lag := p.Sim.RandomDuration(time.Millisecond, 12*time.Millisecond)
	if p.Sim.Chance(0.02) {
		lag = p.Sim.RandomDuration(0, 2*time.Second)
	}
	p.Sim.After(max(lag, p.StalledUntil[kind].Sub(p.Sim.Now)), func() { p.CatchUp(kind) })
}

// CatchUp replays the changes of a kind into the cache and enqueues affected objects. After an
// interrupted watch, the cache lists the current state and skips intermediate ones.
func (p *Process) CatchUp(kind schema.GroupKind) {
	p.catchUpScheduled[kind] = false
	if p.Dead {
		return
	}
	if p.StalledUntil[kind].After(p.Sim.Now) {
		p.scheduleCatchUp(kind)
		return
	}
	changes := p.Sim.History[kind][p.changesSeen[kind]:]
	p.changesSeen[kind] = len(p.Sim.History[kind])
	if _, relists := p.StalledUntil[kind]; relists {
		delete(p.StalledUntil, kind)
		changes = latestChanges(changes)
	}
	for _, change := range changes {
		before := p.Cache.Find(kind, change.key)
		switch {
		case change.object != nil:
			p.Cache.Put(change.object)
		case before != nil:
			p.Cache.Remove(before)
		default:
			continue // created and deleted while the watch was interrupted
		}
		p.enqueueAffected(before, change.object)
	}
}

// latestChanges keeps the last change of each object.
func latestChanges(changes []Change) []Change {
	last := map[types.NamespacedName]int{}
	for i, change := range changes {
		last[change.key] = i
	}
	var kept []Change
	for i, change := range changes {
		if last[change.key] == i {
			kept = append(kept, change)
		}
	}
	return kept
}

// enqueueAffected enqueues the objects that a change affects, for all controllers.
func (p *Process) enqueueAffected(before, after *unstructured.Unstructured) {
	cachedBefore, cachedAfter := p.cachedState(before), p.cachedState(after)
	for i, stepper := range p.Steppers {
		for _, key := range stepper.KeysForChange(p.Sim.Runner.Context, cachedBefore, cachedAfter) {
			p.Enqueue(i, key, 0)
		}
	}
}

func (p *Process) cachedState(object *unstructured.Unstructured) *engine.CachedObject {
	if object == nil {
		return nil
	}
	return &engine.CachedObject{Typed: p.Cache.Typed(object), Unstructured: object}
}

// deliver passes an event of the workload cluster to the controllers.
func (p *Process) deliver(happened engine.WorkloadEvent) {
	if p.Dead {
		return
	}
	p.workloadEvents = []engine.WorkloadEvent{happened}
	for i, stepper := range p.Steppers {
		keys, err := stepper.KeysForWorkloadEvents(p.Sim.Runner.Context)
		if err != nil {
			p.Sim.ReportViolation(InvariantSimulator, "%v", err)
		}
		for _, key := range keys {
			p.Enqueue(i, key, 0)
		}
	}
	p.workloadEvents = nil
}

func (p *Process) Wake(controller string, key engine.Key) {
	p.Enqueue(slices.IndexFunc(p.Steppers, func(stepper *engine.Stepper) bool { return stepper.Name() == controller }), key, 0)
}

// Enqueue schedules a reconcile of an object, unless one is due earlier.
func (p *Process) Enqueue(stepper int, key types.NamespacedName, pause time.Duration) {
	at, t := p.Sim.Now.Add(pause), workItem{stepper, key}
	if due, queued := p.queue[t]; queued && !due.After(at) || !isReconciled(p.Steppers[stepper].Name(), key.Namespace) {
		return
	}
	p.queue[t] = at
	p.Sim.After(pause, func() {
		if due, queued := p.queue[t]; queued && due.Equal(at) && !p.Dead {
			p.reconcile(t)
		}
	})
}

// reconcile runs one controller for one object.
func (p *Process) reconcile(t workItem) {
	sim := p.Sim
	if p.busy[t.stepper] {
		delete(p.queue, t)
		p.Enqueue(t.stepper, t.key, time.Millisecond)
		return
	}
	delete(p.queue, t)
	stepper := p.Steppers[t.stepper]
	before := sim.Actor
	sim.Actor = Actor{Process: p, Controller: stepper.Name(), Kind: stepper.Kind().Kind, Key: t.key, StartedAt: sim.Now, ChangesSeen: maps.Clone(p.changesSeen)}
	p.busy[t.stepper] = true
	if sim.reconciles++; sim.reconciles > maxReconciles {
		sim.ReportViolation(invariantBoundedWork, "%d reconciles in %s, the last by %s", sim.reconciles, sim.Now.Sub(sim.startedAt), sim.Actor)
	}
	depth := sim.Interleaved
	defer func() {
		sim.Actor, sim.Interleaved, p.busy[t.stepper] = before, depth, false
		if reason := recover(); reason != nil {
			if dead, ok := reason.(processKilled); !ok || dead.Process != p {
				panic(reason)
			}
		}
	}()
	result, err := stepper.Reconcile(sim.Runner.Context, t.key)
	if err != nil {
		p.failures[t]++
		sim.Logf("%s %s %s: error: %v", p.Name, stepper.Name(), t.key.Name, err)
		p.Enqueue(t.stepper, t.key, min(100*time.Millisecond<<min(p.failures[t], 10), 30*time.Second))
		return
	}
	delete(p.failures, t)
	if result.RequeueAfter > 0 {
		p.Enqueue(t.stepper, t.key, result.RequeueAfter)
	}
	if result.Object != nil || result.RequeueAfter == 0 { // otherwise the engine has waited for its cache
		sim.noteOutcome(stepper.Kind().GroupKind(), result)
	}
	sim.Invariants.checkReconcile(result)
}
