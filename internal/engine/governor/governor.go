// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The kinds with a limit. Infrastructure machines cost money, Machines lead to them, and MachineSets create
// Machines. Other kinds follow from these or cost nothing.
const (
	kindMachine      = "Machine"
	kindMachineSet   = "MachineSet"
	kindInfraMachine = "InfraMachine"
)

// Options configure a Governor.
type Options struct {
	// Reader is a cache with the indexes of package indexes.
	Reader client.Reader
	// Scale multiplies all limits.
	Scale float64
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Governor rejects actions of controllers that exceed a limit. It is safe for concurrent use.
type Governor struct {
	options Options

	mu          sync.Mutex
	histories   map[historyKey]*history
	lastCleanup time.Time
	// fleet has the deviations in all clusters, by kind.
	fleet map[string]*window
	// fleetDesired is the desired number of objects in all clusters, by kind, read at fleetDesiredAt.
	fleetDesired   map[string]int
	fleetDesiredAt time.Time
}

// historyKey includes the UID, because a new cluster can have the name of a deleted one.
type historyKey struct {
	cluster client.ObjectKey
	uid     types.UID
	kind    string
}

// New returns a Governor.
func New(options Options) *Governor {
	if options.Now == nil {
		options.Now = time.Now
	}
	return &Governor{options: options, histories: map[historyKey]*history{}, fleet: map[string]*window{kindMachine: {}, kindMachineSet: {}, kindInfraMachine: {}}}
}

// reportAfter is how long rejections are transient. A changed number in a spec reaches the objects one after
// the other, and there may be too many of them in the meantime.
const reportAfter = 5 * time.Second

// Admit implements engine.Governor.
func (g *Governor) Admit(ctx context.Context, admission engine.Admission) (func(applied int), error) {
	planned := countedWrites(admission)
	if len(planned) == 0 {
		return func(int) {}, nil
	}
	key := client.ObjectKey{Namespace: admission.Object.GetNamespace(), Name: clusterName(admission.Object)}
	found, err := readInventory(ctx, g.options.Reader, key)
	if err != nil {
		return nil, err
	}
	if err := g.refreshFleetDesired(ctx, len(admission.Actions)); err != nil {
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.options.Now()
	g.cleanUp(now)
	var admitted []*admittedWrites
	for _, kind := range slices.Sorted(maps.Keys(planned)) {
		h := g.historyOf(key, found, kind, now)
		input := g.limitInput(key, found, kind, h, now)
		input.Planned = h.planned(input, planned[kind])
		if decision := Decide(input); decision != (Decision{}) {
			return nil, h.reject(admission.Object.GetUID(), decision, planned[kind][0].index, now)
		}
		admitted = append(admitted, &admittedWrites{history: h, fleet: g.fleet[kind], kind: kind, writes: planned[kind], entry: &windowEntry{now, input.Planned}})
	}
	for _, writes := range admitted {
		delete(writes.history.rejections, admission.Object.GetUID())
		writes.record()
	}
	return func(applied int) {
		g.mu.Lock()
		defer g.mu.Unlock()
		for _, writes := range admitted {
			writes.removeFrom(applied)
		}
	}, nil
}

// plannedWrite is a planned create, or the delete of the object with deletedUID.
type plannedWrite struct {
	index      int // in the list of actions
	name       string
	owner      types.UID
	deletedUID types.UID
}

func (w plannedWrite) creates() bool { return w.deletedUID == "" }

// countedWrites returns the actions that a limit concerns, by kind.
func countedWrites(admission engine.Admission) map[string][]plannedWrite {
	found := map[string][]plannedWrite{}
	for i, action := range admission.Actions {
		kind := kindOf(admission, action)
		if kind == "" {
			continue
		}
		write := plannedWrite{index: i, name: action.Target().Name}
		switch action := action.(type) {
		case plan.Create:
			if owner := metav1.GetControllerOf(action.Object); owner != nil {
				write.owner = owner.UID
			}
		case plan.Delete:
			if kind == kindInfraMachine && admission.Object.GetDeletionTimestamp() != nil {
				continue // it is deleted with its Machine
			}
			write.deletedUID = action.Ref.UID
		}
		found[kind] = append(found[kind], write)
	}
	return found
}

// kindOf returns the kind by which an action counts; empty when it does not count.
func kindOf(admission engine.Admission, action plan.Action) string {
	if action.Verb() != "create" && action.Verb() != "delete" {
		return ""
	}
	target := action.Target()
	switch {
	case target.Cluster.Name != "":
		return ""
	case target.Group == clusterv1.GroupVersion.Group && (target.Kind == kindMachine || target.Kind == kindMachineSet):
		return target.Kind
	case admission.HasRole(kindInfraMachine, target.GroupKind()):
		if owner := metav1.GetControllerOf(admission.Object); owner != nil && owner.Kind == clusterv1.MachinePoolKind {
			return "" // a machine of an infrastructure pool has no host without its Machine, which counts
		}
		return kindInfraMachine
	}
	return ""
}

func countVerbs(writes []plannedWrite) (creates, deletes int) {
	for _, write := range writes {
		if write.creates() {
			creates++
		}
	}
	return creates, len(writes) - creates
}

// limitInput returns the input of a decision without the planned deviations.
func (g *Governor) limitInput(key client.ObjectKey, found inventory, kind string, h *history, now time.Time) LimitInput {
	input := LimitInput{
		Kind: kind, Namespace: key.Namespace, Cluster: key.Name, Scale: g.options.Scale,
		Recent: h.deviations.sum(now), FleetRecent: g.fleet[kind].sum(now), FleetDesired: g.fleetDesired[kind],
	}
	if found.cluster != nil {
		input.ClusterScale = found.cluster.Annotations[LimitAnnotation]
		if rotation := meta.FindStatusCondition(found.cluster.Status.Conditions, clusterv1.RotatingAuthoritiesCondition); rotation != nil && rotation.Reason == clusterv1.RotatingAuthoritiesReason {
			input.Scale *= rotationScale
		}
	}
	counts := found.countsOf(kind)
	input.Desired, input.Existing = counts.desired, h.countExisting(counts.existing)
	if kind == kindInfraMachine {
		input.Existing = input.Desired // they are not read
	}
	return input
}

// planned returns the deviations among planned writes. For infrastructure machines a create counts when the
// owner already had one created for it.
func (h *history) planned(input LimitInput, writes []plannedWrite) Deviations {
	creates, deletes := countVerbs(writes)
	if input.Kind != kindInfraMachine {
		return deviationsOf(input.Desired, input.Existing, creates, deletes)
	}
	deviations := Deviations{Missing: deletes}
	for _, write := range writes {
		if _, repeated := h.owners[write.owner]; write.creates() && repeated {
			deviations.Surplus++
		}
	}
	return deviations
}

// reject records the rejection of an object's plan. index is the first action that exceeds the limit.
func (h *history) reject(object types.UID, decision Decision, index int, now time.Time) *engine.LimitError {
	period, ok := h.rejections[object]
	if !ok {
		period.first = now
	}
	period.last = now
	h.rejections[object] = period
	return &engine.LimitError{Reason: decision.Reason, Message: decision.Message, ActionIndex: index, Transient: now.Sub(period.first) < reportAfter}
}

// admittedWrites are the writes of one plan to objects of one kind.
type admittedWrites struct {
	history *history
	fleet   *window
	kind    string
	writes  []plannedWrite
	entry   *windowEntry
}

// record counts the writes before they are sent, because other plans are admitted at the same time.
func (a *admittedWrites) record() {
	a.history.deviations.add(a.entry)
	a.fleet.add(a.entry)
	for _, write := range a.writes {
		switch {
		case a.kind == kindInfraMachine:
		case write.creates():
			a.history.pendingCreates[write.name] = a.entry.at
		default:
			a.history.pendingDeletes[write.name] = a.entry.at
		}
	}
}

// removeFrom removes the writes from an index in the list of actions, which were not sent.
func (a *admittedWrites) removeFrom(index int) {
	sent := slices.IndexFunc(a.writes, func(write plannedWrite) bool { return write.index >= index })
	if sent < 0 {
		sent = len(a.writes)
	}
	if a.kind == kindInfraMachine {
		for _, write := range a.writes[:sent] {
			if _, known := a.history.owners[write.owner]; !known && write.creates() {
				a.history.owners[write.owner] = a.entry.at
			}
		}
	}
	for _, write := range a.writes[sent:] {
		if write.creates() {
			delete(a.history.pendingCreates, write.name)
		} else {
			delete(a.history.pendingDeletes, write.name)
		}
	}
	creates, deletes := countVerbs(a.writes[sent:])
	a.entry.Surplus -= min(a.entry.Surplus, creates)
	a.entry.Missing -= min(a.entry.Missing, deletes)
}

func (g *Governor) historyOf(cluster client.ObjectKey, found inventory, kind string, now time.Time) *history {
	key := historyKey{cluster: cluster, kind: kind}
	if found.cluster != nil {
		key.uid = found.cluster.UID
	}
	h, ok := g.histories[key]
	if !ok {
		h = newHistory()
		g.histories[key] = h
	}
	h.dropExpired(now)
	h.lastUsed = now
	return h
}

// cleanUp removes the histories of clusters without writes in the last Window.
func (g *Governor) cleanUp(now time.Time) {
	if now.Sub(g.lastCleanup) < pendingTimeout {
		return
	}
	g.lastCleanup = now
	maps.DeleteFunc(g.histories, func(_ historyKey, h *history) bool { return now.Sub(h.lastUsed) >= Window })
	for _, h := range g.histories {
		h.dropExpired(now)
	}
}

// fleetRefreshInterval is the maximum age of the desired numbers of all clusters.
const fleetRefreshInterval = 3 * time.Second

// refreshFleetDesired counts the desired objects of all clusters if a decision may depend on them.
func (g *Governor) refreshFleetDesired(ctx context.Context, planned int) error {
	g.mu.Lock()
	now := g.options.Now()
	needed := false
	for _, window := range g.fleet {
		recent := window.sum(now)
		needed = needed || max(recent.Surplus, recent.Missing)+planned > fleetLimitBase
	}
	needed = needed && now.Sub(g.fleetDesiredAt) >= fleetRefreshInterval
	g.mu.Unlock()
	if !needed {
		return nil
	}
	all, sets, err := countFleetDesired(ctx, g.options.Reader)
	if err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.fleetDesired, g.fleetDesiredAt = map[string]int{kindMachine: all, kindInfraMachine: all, kindMachineSet: sets}, now
	return nil
}
