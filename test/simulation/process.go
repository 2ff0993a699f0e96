// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/controllers/etcdrestore"
	"github.com/slipway-project/slipway/internal/controllers/etcdsnapshot"
	"github.com/slipway-project/slipway/internal/controllers/extensionconfig"
	"github.com/slipway-project/slipway/internal/controllers/machineupdate"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/hooks"
	"github.com/slipway-project/slipway/internal/model/restore"
	"github.com/slipway-project/slipway/internal/model/snapshots"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/simulate"
)

// process runs all controllers with its own caches.
type process struct {
	sim      *simulation
	name     string
	steppers []*engine.Stepper
	cache    *apistore.Store
	// changesSeen is the number of changes by kind that the cache shows. catchUpScheduled is true for
	// kinds with newer changes.
	changesSeen      map[schema.GroupKind]int
	catchUpScheduled map[schema.GroupKind]bool
	// stalledUntil is set for kinds whose watch is interrupted.
	stalledUntil map[schema.GroupKind]time.Time
	// queue holds the time at which each object is due.
	queue     map[workItem]time.Time
	failures  map[workItem]int
	busy      []bool
	startedAt time.Time
	// clockSkew is added to simulated time.
	clockSkew time.Duration
	dead      bool
	// writesLeft is the number of writes before the process dies; -1 if it does not.
	writesLeft int
	// workloadEvents are the events that Subscribe delivers.
	workloadEvents []engine.WorkloadEvent
}

type workItem struct {
	stepper int
	key     types.NamespacedName
}

// processKilled is the panic value that ends the reconcile of a killed process.
type processKilled struct{ *process }

// startProcess starts a process, which lists all objects and reconciles each of them.
func (sim *simulation) startProcess() *process {
	sim.processesStarted++
	p := &process{
		sim: sim, name: fmt.Sprintf("p%d", sim.processesStarted), cache: sim.store.NewWithSameSchemas("cache"), startedAt: sim.now, writesLeft: -1,
		changesSeen: map[schema.GroupKind]int{}, catchUpScheduled: map[schema.GroupKind]bool{}, stalledUntil: map[schema.GroupKind]time.Time{},
		queue: map[workItem]time.Time{}, failures: map[workItem]int{},
	}
	for _, kind := range sim.store.Kinds() {
		for _, object := range sim.store.All(kind) {
			p.cache.Put(object)
		}
	}
	for kind, changes := range sim.history {
		p.changesSeen[kind] = len(changes)
	}
	governor := newGovernor(p)
	bench := engine.StepperOptions{
		Scheme: sim.store.Scheme(), Cache: p.cache, APIReader: &apiClient{Client: sim.store, process: p}, Writer: &apiClient{Client: sim.store, process: p},
		Now: p.localNow, Workloads: workloads{p}, Operators: map[string]engine.Operator{etcd.System: etcdOperator{p}}, Governor: governor, OmitText: true,
		EventRecorder: &secretScanner{sim: sim}, Log: &secretScanner{sim: sim},
	}
	if sim.extension != nil {
		bench.Operators[hooks.System] = p.newExtensionClient()
	}
	if sim.updates != nil {
		sim.updates.connect(p, bench.Operators)
	}
	if sim.site != nil {
		bench.Operators[operations.System], p.name = sim.site, sim.site.name+"/"+p.name
	}
	if sim.recovery != nil {
		bench.Operators[restore.System] = restoreOperator{p}
	}
	if sim.pair != nil {
		p.name = sim.side + "/" + p.name
	}
	controllers := sim.controllers(sim.nextVersion)
	if sim.mixed != nil {
		jobs := &snapshotJobs{process: p}
		bench.Operators[snapshots.System], controllers = jobs, append(controllers, adapt(sim.nextVersion, etcdsnapshot.Controller(jobs)))
	}
	for i, controller := range controllers {
		stepper := controller(bench)
		p.steppers = append(p.steppers, stepper)
		for _, object := range sim.store.All(stepper.Kind().GroupKind()) {
			p.enqueue(i, types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}, sim.randomDuration(0, 2*time.Second))
		}
	}
	p.busy = make([]bool, len(p.steppers))
	sim.processes = append(sim.processes, p)
	sim.logf("%s: starts", p.name)
	sim.after(connectionDelay, func() {
		if sim.workload.connected {
			p.deliver(engine.WorkloadEvent{Cluster: clusterKey})
		}
	})
	return p
}

func (sim *simulation) controllers(next bool) []simulate.Controller {
	if sim.site != nil {
		return hostControllers(next, sim.site)
	}
	controllers := sim.runner.controllers(next)
	if sim.ofClass { // the other runs stay as they are without these controllers
		controllers = append(controllers, classControllers(next)...)
	}
	if sim.extension != nil {
		controllers = append(controllers, adapt(next, extensionconfig.Controller()))
	}
	if sim.withPool {
		controllers = append(controllers, poolControllers(next)...)
	}
	if sim.recovery != nil {
		// It is not last, because the wakeup check counts later reads of all controllers as reads of the last one.
		controllers = slices.Insert(controllers, 0, adapt(next, etcdrestore.Controller(sim.recovery, engine.Key{})))
	}
	if sim.updates != nil {
		controllers = slices.Insert(controllers, 0, adapt(next, machineupdate.Controller(sim.updates)))
	}
	return controllers
}

func (p *process) localNow() time.Time { return p.sim.now.Add(p.clockSkew) }

func (p *process) kill(why string) {
	if p.dead {
		return
	}
	p.dead = true
	sim := p.sim
	sim.logf("%s: dies%s", p.name, why)
	for i, other := range sim.processes {
		if other == p {
			sim.processes = append(sim.processes[:i:i], sim.processes[i+1:]...)
			break
		}
	}
	if len(sim.processes) == 0 {
		sim.after(sim.randomDuration(time.Second, 15*time.Second), func() {
			if len(sim.processes) == 0 {
				sim.startProcess()
			}
		})
	}
}

// scheduleCatchUp updates the cache of a kind after a random lag.
func (p *process) scheduleCatchUp(kind schema.GroupKind) {
	if p.catchUpScheduled[kind] || p.dead {
		return
	}
	p.catchUpScheduled[kind] = true
	lag := p.sim.randomDuration(time.Millisecond, 12*time.Millisecond)
	if p.sim.chance(0.02) {
		lag = p.sim.randomDuration(0, 2*time.Second)
	}
	p.sim.after(max(lag, p.stalledUntil[kind].Sub(p.sim.now)), func() { p.catchUp(kind) })
}

// catchUp replays the changes of a kind into the cache and enqueues affected objects. After an
// interrupted watch, the cache lists the current state and skips intermediate ones.
func (p *process) catchUp(kind schema.GroupKind) {
	p.catchUpScheduled[kind] = false
	if p.dead {
		return
	}
	if p.stalledUntil[kind].After(p.sim.now) {
		p.scheduleCatchUp(kind)
		return
	}
	changes := p.sim.history[kind][p.changesSeen[kind]:]
	p.changesSeen[kind] = len(p.sim.history[kind])
	if _, relists := p.stalledUntil[kind]; relists {
		delete(p.stalledUntil, kind)
		changes = latestChanges(changes)
	}
	for _, change := range changes {
		before := p.cache.Find(kind, change.key)
		switch {
		case change.object != nil:
			p.cache.Put(change.object)
		case before != nil:
			p.cache.Remove(before)
		default:
			continue // created and deleted while the watch was interrupted
		}
		p.enqueueAffected(before, change.object)
	}
}

// latestChanges keeps the last change of each object.
func latestChanges(changes []change) []change {
	last := map[types.NamespacedName]int{}
	for i, change := range changes {
		last[change.key] = i
	}
	var kept []change
	for i, change := range changes {
		if last[change.key] == i {
			kept = append(kept, change)
		}
	}
	return kept
}

// enqueueAffected enqueues the objects that a change affects, for all controllers.
func (p *process) enqueueAffected(before, after *unstructured.Unstructured) {
	cachedBefore, cachedAfter := p.cachedState(before), p.cachedState(after)
	for i, stepper := range p.steppers {
		for _, key := range stepper.KeysForChange(p.sim.runner.ctx, cachedBefore, cachedAfter) {
			p.enqueue(i, key, 0)
		}
	}
}

func (p *process) cachedState(object *unstructured.Unstructured) *engine.CachedObject {
	if object == nil {
		return nil
	}
	return &engine.CachedObject{Typed: p.cache.Typed(object), Unstructured: object}
}

// deliver passes an event of the workload cluster to the controllers.
func (p *process) deliver(happened engine.WorkloadEvent) {
	if p.dead {
		return
	}
	p.workloadEvents = []engine.WorkloadEvent{happened}
	for i, stepper := range p.steppers {
		keys, err := stepper.KeysForWorkloadEvents(p.sim.runner.ctx)
		if err != nil {
			p.sim.reportViolation(invariantSimulator, "%v", err)
		}
		for _, key := range keys {
			p.enqueue(i, key, 0)
		}
	}
	p.workloadEvents = nil
}

func (p *process) wake(controller string, key engine.Key) {
	p.enqueue(slices.IndexFunc(p.steppers, func(stepper *engine.Stepper) bool { return stepper.Name() == controller }), key, 0)
}

// enqueue schedules a reconcile of an object, unless one is due earlier.
func (p *process) enqueue(stepper int, key types.NamespacedName, pause time.Duration) {
	at, t := p.sim.now.Add(pause), workItem{stepper, key}
	if due, queued := p.queue[t]; queued && !due.After(at) || !isReconciled(p.steppers[stepper].Name(), key.Namespace) {
		return
	}
	p.queue[t] = at
	p.sim.after(pause, func() {
		if due, queued := p.queue[t]; queued && due.Equal(at) && !p.dead {
			p.reconcile(t)
		}
	})
}

// reconcile runs one controller for one object.
func (p *process) reconcile(t workItem) {
	sim := p.sim
	if p.busy[t.stepper] {
		delete(p.queue, t)
		p.enqueue(t.stepper, t.key, time.Millisecond)
		return
	}
	delete(p.queue, t)
	stepper := p.steppers[t.stepper]
	before := sim.actor
	sim.actor = actor{process: p, controller: stepper.Name(), kind: stepper.Kind().Kind, key: t.key, startedAt: sim.now, changesSeen: maps.Clone(p.changesSeen)}
	p.busy[t.stepper] = true
	if sim.reconciles++; sim.reconciles > maxReconciles {
		sim.reportViolation(invariantBoundedWork, "%d reconciles in %s", sim.reconciles, sim.now.Sub(sim.startedAt))
	}
	depth := sim.interleaved
	defer func() {
		sim.actor, sim.interleaved, p.busy[t.stepper] = before, depth, false
		if reason := recover(); reason != nil {
			if dead, ok := reason.(processKilled); !ok || dead.process != p {
				panic(reason)
			}
		}
	}()
	result, err := stepper.Reconcile(sim.runner.ctx, t.key)
	if err != nil {
		p.failures[t]++
		sim.logf("%s %s %s: error: %v", p.name, stepper.Name(), t.key.Name, err)
		p.enqueue(t.stepper, t.key, min(100*time.Millisecond<<min(p.failures[t], 10), 30*time.Second))
		return
	}
	delete(p.failures, t)
	if result.RequeueAfter > 0 {
		p.enqueue(t.stepper, t.key, result.RequeueAfter)
	}
	sim.invariants.checkReconcile(result)
}
