// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/inmemory/etcdmodel"
)

// simulation is one run: a management cluster, the processes that run controllers on it, a cloud and a
// workload cluster. It uses a single goroutine.
type simulation struct {
	*timeline
	runner *Runner
	store  *apistore.Store
	// history holds every state of the objects of a kind, in order. Caches replay it.
	history   map[schema.GroupKind][]change
	processes []*process
	// nextVersion is true while new processes run the next version of the controllers.
	nextVersion bool
	cloud       *cloud
	workload    *workloadCluster
	apiFaults   apiFaults
	invariants  *invariants
	// ofClass is true if the cluster follows a ClusterClass.
	ofClass bool
	// onTemplateCreated is called when a process creates a template; may be nil.
	onTemplateCreated func()
	// withPool is true if the cluster starts with a MachinePool.
	withPool bool
	// extension is nil unless the class has a runtime extension.
	extension *extension
	// site is nil unless the controllers are those of the provider for hosts.
	site *site
	// pair is nil unless the run has a second management cluster to move to. side is the name of this one.
	pair *pair
	side string
	// recovery is nil unless etcd may be restored in the run.
	recovery *recovery
	// updates is nil unless Machines are updated in place in the run.
	updates *updates
	// disks is nil unless the run has local volumes.
	disks *disks
	// mixed is nil unless all operations meet in the run.
	mixed *mixed
	// fenced are the Clusters that only a move may create; nil until a move installs the fence.
	fenced map[types.NamespacedName]bool
	// clusterDeleted is true after the user deleted the cluster.
	clusterDeleted bool
	// rotationRequested is true once the user has requested new authorities.
	rotationRequested          bool
	garbageCollectionScheduled bool
}

// timeline is the part of a run that its management clusters share.
type timeline struct {
	random *rand.Rand
	now    time.Time
	events eventQueue
	// actor is the current writer; zero for users and the simulated environment.
	actor actor
	// interleaved is positive while other events run in the middle of a reconcile.
	interleaved      int
	processesStarted int
	writes           int
	// writeRequests counts the write requests of our processes, with or without an effect.
	writeRequests int
	reconciles    int
	log           *strings.Builder
	startedAt     time.Time
	violation     *Violation
}

// epoch is the start of simulated time.
var epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// newSimulation returns a simulation with an empty management cluster.
func (r *Runner) newSimulation(seed uint64) *simulation {
	sim := &simulation{
		timeline: &timeline{random: rand.New(rand.NewPCG(seed, 0x736c6970)), now: epoch, startedAt: epoch},
		runner:   r, history: map[schema.GroupKind][]change{},
	}
	sim.cloud = &cloud{sim: sim, instances: map[types.UID]*instance{}, scheduled: map[types.NamespacedName]bool{}}
	sim.workload = &workloadCluster{sim: sim, etcd: etcdmodel.Cluster{HealthInterval: etcdmodel.HealthInterval}, memberInstances: map[uint64]*instance{}}
	sim.invariants = newInvariants(sim)
	clock := func() time.Time { return sim.now }
	sim.store = r.emptyStore.Fork(clock)
	sim.store.ShareObjects()
	sim.store.OnChange = sim.onChange
	sim.workload.store = sim.store.NewWithSameSchemas("workload")
	sim.workload.store.OnChange = sim.workload.onChange
	return sim
}

// change is one state of an object in the management cluster.
type change struct {
	key types.NamespacedName
	// object is nil for a deletion.
	object *unstructured.Unstructured
	at     time.Time
}

// actor is a controller of a process and the object it reconciles.
type actor struct {
	process          *process
	controller, kind string
	key              types.NamespacedName
	// startedAt is the start of the reconcile, changesSeen the number of changes by kind that its cache
	// showed then.
	startedAt   time.Time
	changesSeen map[schema.GroupKind]int
}

func (a actor) String() string { return a.controller + " " + a.key.Name }

// event is a scheduled function call.
type event struct {
	at time.Time
	// order is a random number that decides between events at the same time.
	order uint64
	do    func()
}

type eventQueue []event

func (q eventQueue) Len() int { return len(q) }
func (q eventQueue) Less(i, j int) bool {
	if q[i].at.Equal(q[j].at) {
		return q[i].order < q[j].order
	}
	return q[i].at.Before(q[j].at)
}
func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(x any)   { *q = append(*q, x.(event)) }
func (q *eventQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

func (sim *simulation) after(pause time.Duration, do func()) {
	heap.Push(&sim.events, event{at: sim.now.Add(max(pause, 0)), order: sim.random.Uint64(), do: do})
}

func (sim *simulation) randomDuration(shortest, longest time.Duration) time.Duration {
	return shortest + time.Duration(sim.random.Int64N(int64(longest-shortest)+1))
}

// chance returns true with the given probability.
func (sim *simulation) chance(probability float64) bool {
	return probability > 0 && sim.random.Float64() < probability
}

// runNext runs the next event. It returns false if there is none until end.
func (sim *simulation) runNext(end time.Time) bool {
	if sim.violation != nil || len(sim.events) == 0 || sim.events[0].at.After(end) {
		return false
	}
	next, _ := heap.Pop(&sim.events).(event)
	if next.at.After(sim.now) {
		sim.now = next.at
	}
	next.do()
	return true
}

// runUntil runs all events until end.
func (sim *simulation) runUntil(end time.Time) {
	for sim.runNext(end) {
	}
	if sim.violation == nil && sim.now.Before(end) {
		sim.now = end
	}
}

// logf adds a line to the log of the run.
func (sim *simulation) logf(format string, arguments ...any) {
	if sim.log == nil {
		return
	}
	passed := sim.now.Sub(sim.startedAt).Truncate(time.Millisecond)
	fmt.Fprintf(sim.log, "%4d:%06.3f  %s%s\n", int(passed.Minutes()), (passed % time.Minute).Seconds(), strings.Repeat("  ", sim.interleaved), fmt.Sprintf(format, arguments...))
}

// onChange is called by the store of the management cluster after each change.
func (sim *simulation) onChange(before, after *unstructured.Unstructured) {
	sim.writes++
	object := after
	if after == nil {
		object = before
	}
	kind, key := object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object)
	sim.history[kind] = append(sim.history[kind], change{key: key, object: after, at: sim.now})
	for _, p := range sim.processes {
		p.scheduleCatchUp(kind)
	}
	if sim.site != nil {
		sim.site.onChange(before, after)
		return
	}
	if after == nil || after.GetDeletionTimestamp() != nil || before == nil {
		sim.scheduleGarbageCollection()
	}
	sim.cloud.onChange(kind, key)
	sim.onClassChange(before, after)
	sim.extension.checkWrite(before, after)
	if sim.pair != nil {
		sim.pair.checkWrite(sim, before, after)
	}
	sim.mixed.onChange(after)
	const record = clusterv1.EtcdRestoreAnnotation
	if sim.recovery != nil && sim == sim.home() && before != nil && object.GetAnnotations()[record] != before.GetAnnotations()[record] {
		sim.recovery.onRecord()
	}
	if sim == sim.home() {
		sim.updates.onChange(before, after)
		sim.disks.onChange(before, after)
	}
	sim.invariants.checkWrite(before, after)
}

// deleteObject deletes an object on behalf of a user or the simulated environment.
func (sim *simulation) deleteObject(object *unstructured.Unstructured, options ...client.DeleteOption) {
	if err := sim.store.Delete(sim.runner.ctx, object, options...); err != nil {
		sim.reportViolation(invariantSimulator, "delete %s: %v", kindAndName(object), err)
	}
}

// reportViolation ends the run, because an invariant does not hold.
func (sim *simulation) reportViolation(invariant, format string, arguments ...any) {
	if sim.violation != nil {
		return
	}
	sim.violation = &Violation{Invariant: invariant, Message: fmt.Sprintf(format, arguments...), At: sim.now.Sub(sim.startedAt)}
	sim.logf("INVARIANT VIOLATED: %s: %s", invariant, sim.violation.Message)
}

func kindAndName(object *unstructured.Unstructured) string {
	return object.GetKind() + " " + object.GetName()
}

func (sim *simulation) find(kind schema.GroupVersionKind, name string) *unstructured.Unstructured {
	return sim.store.Find(kind.GroupKind(), types.NamespacedName{Namespace: namespace, Name: name})
}

// findSame returns the object of the same kind and name, or nil.
func findSame(store *apistore.Store, object client.Object) *unstructured.Unstructured {
	return store.Find(object.GetObjectKind().GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object))
}

// observedByActor returns an object as the cache of the actor showed it when the reconcile started. The
// cache may change between a plan and its writes. The result is nil for objects without changes in this
// run.
func (sim *simulation) observedByActor(kind schema.GroupKind, key types.NamespacedName) *unstructured.Unstructured {
	changes := sim.history[kind][:sim.actor.changesSeen[kind]]
	for i := len(changes) - 1; i >= 0; i-- {
		if changes[i].key == key {
			return changes[i].object
		}
	}
	return nil
}

// statesSince returns the state of an object that a cache at the given position of the history shows,
// and all later states.
func (sim *simulation) statesSince(kind schema.GroupKind, key types.NamespacedName, position int) []*unstructured.Unstructured {
	var states []*unstructured.Unstructured
	changes := sim.history[kind]
	for i := len(changes) - 1; i >= 0; i-- {
		if changes[i].key != key {
			continue
		}
		states = append(states, changes[i].object)
		if i < position {
			break
		}
	}
	if object := sim.store.Find(kind, key); len(states) == 0 && object != nil {
		return append(states, object) // unchanged since the start of the run
	}
	return states
}
