// SPDX-License-Identifier: Apache-2.0

package core

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// MissedWakeup is a change that alters the plan for an object without triggering its controller. The
// object would stay as it is until another event arrives.
type MissedWakeup struct {
	// Controller reconciles Object.
	Controller, Object string
	// Changed is the object that the controller reads, Field the change in it.
	Changed, Field string
	// Difference describes how the plan changes.
	Difference string
}

func (m MissedWakeup) String() string {
	return fmt.Sprintf("controller %s is not triggered for %s when %s changes (%s): %s", m.Controller, m.Object, m.Changed, m.Field, m.Difference)
}

// wakeupSampleRate is the inverse of the share of field changes that a run tests.
const wakeupSampleRate = 40

// CheckWakeups runs until a random time before end and checks that field changes trigger the
// controllers that read them. Each run tests a random sample; TestReadersAreWoken tests all changes.
func (sim *Simulation) CheckWakeups(seed uint64, end time.Time) {
	random := rand.New(rand.NewPCG(seed, 0x68656172)) // a source of its own, so that this check does not influence the run
	sim.RunUntil(sim.Now.Add(time.Duration(random.Int64N(int64(max(end.Sub(sim.Now), time.Minute))))))
	if sim.Violation != nil {
		return
	}
	checker, err := sim.NewWakeupChecker(func(Trial) bool { return random.IntN(wakeupSampleRate) == 0 })
	if err != nil {
		sim.Logf("wakeups are not checked: %v", err)
		return
	}
	checker.skipsWoken = true
	if missed := checker.CheckAll(); len(missed) > 0 {
		sim.ReportViolation(invariantWakeup, "%s", missed[0])
	}
}

// WakeupChecker observes and plans with all controllers on a private copy of a simulation. It never
// writes.
type WakeupChecker struct {
	*Process
	// These record the reads from the caches, the API server and the workload cluster.
	cacheReads, apiReads, workloadReads *recordingReader
	baselines                           []*baseline
	// selected decides whether to test a change.
	selected func(Trial) bool
	// skipsWoken saves the plans of readers that a change and its reversal trigger anyway. They cannot miss a wakeup, but might panic.
	skipsWoken bool
	missed     []MissedWakeup
}

// Trial is equal for equivalent changes: of a field in a kind, for a controller whose plan has a reason.
type Trial struct{ controller, reason, kind, field string }

// baseline is the plan of one controller for one object, with the objects it was made from.
type baseline struct {
	workItem
	plan                                engine.ReconcileResult
	cacheReads, apiReads, workloadReads readSet
}

// NewWakeupChecker makes the baselines of all controllers for the current state.
func (sim *Simulation) NewWakeupChecker(selected func(Trial) bool) (*WakeupChecker, error) {
	copied := sim.fork(0)
	copied.Store.OnChange, copied.Workload.Store.OnChange = nil, nil
	p := &Process{Sim: copied, Name: "wakeup checker", Cache: copied.Store.NewWithSameSchemas("cache"), startedAt: copied.Now.Add(-time.Hour)}
	c := &WakeupChecker{
		Process: p, selected: selected,
		cacheReads:    &recordingReader{Reader: p.Cache, store: p.Cache},
		apiReads:      &recordingReader{Reader: copied.Store, store: copied.Store},
		workloadReads: &recordingReader{store: copied.Workload.Store},
	}
	for _, kind := range copied.Store.Kinds() {
		for _, object := range copied.Store.All(kind) {
			p.Cache.Put(object)
		}
	}
	options := engine.StepperOptions{
		Scheme: sim.Store.Scheme(), Cache: c.cacheReads, APIReader: c.apiReads, Now: p.LocalNow,
		Workloads: recordingWorkloads{workloads{p}, c.workloadReads}, OmitText: true,
	}
	for _, controller := range sim.controllers(false) {
		p.Steppers = append(p.Steppers, controller(options))
	}
	for i, stepper := range p.Steppers {
		for _, object := range p.Cache.All(stepper.Kind().GroupKind()) {
			if object.GetNamespace() != FleetNamespace {
				c.baselines = append(c.baselines, &baseline{workItem: workItem{i, client.ObjectKeyFromObject(object)}})
			}
		}
	}
	// The first round starts the watches of provider kinds. The second one counts.
	for range 2 {
		for _, b := range c.baselines {
			if err := c.recordBaseline(b); err != nil {
				return nil, err
			}
		}
	}
	return c, nil
}

// recordBaseline plans for an object and records all reads.
func (c *WakeupChecker) recordBaseline(b *baseline) error {
	c.cacheReads.reset()
	c.apiReads.reset()
	c.workloadReads.reset()
	var err error
	b.plan, err = c.Steppers[b.stepper].Plan(c.Sim.Runner.Context, b.key)
	b.cacheReads, b.apiReads, b.workloadReads = c.cacheReads.reads, c.apiReads.reads, c.workloadReads.reads
	return err
}

// CheckAll changes each field of each object that a controller reads, one at a time.
func (c *WakeupChecker) CheckAll() []MissedWakeup {
	for _, kind := range c.Cache.Kinds() {
		if kind == crdKind {
			continue // the engine itself rechecks objects that wait for a CRD
		}
		for _, object := range slices.Clone(c.Cache.All(kind)) {
			c.checkObject(object, c.Sim.Store, func(b *baseline) bool {
				itself := c.Steppers[b.stepper].Kind().GroupKind() == kind && b.key == client.ObjectKeyFromObject(object)
				return !itself && (b.cacheReads.contains(kind, object) || b.apiReads.contains(kind, object))
			}, c.wokenKeys)
		}
	}
	for _, kind := range c.Sim.Workload.Store.Kinds() {
		for _, object := range slices.Clone(c.Sim.Workload.Store.All(kind)) {
			c.checkObject(object, c.Sim.Workload.Store, func(b *baseline) bool { return b.workloadReads.contains(kind, object) }, c.workloadWokenKeys)
		}
	}
	return c.missed
}

// wokenKeysFunc returns the keys of a controller that an event triggers.
type wokenKeysFunc func(stepper *engine.Stepper, before, after *unstructured.Unstructured) []engine.Key

// checkObject applies all changes to an object and compares the plans of its readers.
func (c *WakeupChecker) checkObject(object *unstructured.Unstructured, server *apistore.Store, reads func(*baseline) bool, woken wokenKeysFunc) {
	var readers []*baseline
	for _, b := range c.baselines {
		if reads(b) {
			readers = append(readers, b)
		}
	}
	if len(readers) == 0 {
		return
	}
	kind := object.GetKind()
	for _, change := range append(fieldChanges(object, c.schemaOf(object)), fieldChange{description: "deleted"}) {
		var selected []*baseline
		for _, b := range readers {
			if c.selected(Trial{c.Steppers[b.stepper].Name(), b.plan.Outcome.Reason, kind, change.description}) {
				selected = append(selected, b)
			}
		}
		if len(selected) == 0 {
			continue
		}
		var changed *unstructured.Unstructured
		if change.edit != nil {
			if changed = change.applyTo(object); server.Typed(object) != nil && server.Typed(changed) == nil {
				continue // the change is not valid for this type
			}
		}
		c.checkChange(object, changed, change.description, server, selected, woken)
	}
}

// checkChange replaces an object and then reverts the change. changed is nil for a deletion.
func (c *WakeupChecker) checkChange(object, changed *unstructured.Unstructured, description string, server *apistore.Store,
	readers []*baseline, woken wokenKeysFunc) {
	unwoken := func(before, after *unstructured.Unstructured) (found []*baseline) {
		keys := map[int][]engine.Key{}
		for _, b := range readers {
			if _, cached := keys[b.stepper]; !cached {
				keys[b.stepper] = woken(c.Steppers[b.stepper], before, after) // the caches must show the state after the change
			}
			if !slices.Contains(keys[b.stepper], b.key) {
				found = append(found, b)
			}
		}
		return found
	}
	byReversal := unwoken(changed, object)
	c.replace(object, changed, server)
	byChange := unwoken(object, changed)
	var changes, reverts []planChange
	for _, b := range readers {
		if c.skipsWoken && !slices.Contains(byChange, b) && !slices.Contains(byReversal, b) {
			continue
		}
		result, err := c.Steppers[b.stepper].Plan(c.Sim.Runner.Context, b.key)
		if err == nil && planDifference(b.plan, result) != "" { // a failed observation is retried anyway
			changes, reverts = append(changes, planChange{b, b.plan, result}), append(reverts, planChange{b, result, b.plan})
		}
	}
	c.reportMissed(changes, byChange, object, description)
	c.replace(object, object, server)
	c.reportMissed(reverts, byReversal, object, description+", then reverted")
	if changed != nil {
		server.DropShared(changed)
	}
}

// replace changes the state of an object in the API server, and in the cache if that shows it.
func (c *WakeupChecker) replace(object, state *unstructured.Unstructured, server *apistore.Store) {
	stores := []*apistore.Store{server}
	if server == c.Sim.Store {
		stores = append(stores, c.Cache)
	}
	for _, store := range stores {
		if state == nil {
			store.Remove(object)
		} else {
			store.Put(state)
		}
	}
}

// planChange is a plan before and after a change.
type planChange struct {
	*baseline
	before, after engine.ReconcileResult
}

// reportMissed records the altered plans that neither an event nor a recheck follows.
func (c *WakeupChecker) reportMissed(changes []planChange, unwoken []*baseline, object *unstructured.Unstructured, field string) {
	for _, change := range changes {
		if !slices.Contains(unwoken, change.baseline) || c.requeues(change, object) {
			continue
		}
		stepper := c.Steppers[change.stepper]
		c.missed = append(c.missed, MissedWakeup{
			Controller: stepper.Name(), Object: stepper.Kind().Kind + " " + change.key.Name, Changed: KindAndName(object), Field: field,
			Difference: planDifference(change.before, change.after),
		})
	}
}

// wokenKeys returns the keys that a change in the management cluster triggers.
func (c *WakeupChecker) wokenKeys(stepper *engine.Stepper, before, after *unstructured.Unstructured) []engine.Key {
	return stepper.KeysForChange(c.Sim.Runner.Context, c.cachedState(before), c.cachedState(after))
}

// workloadWokenKeys returns the keys that a change in the workload cluster triggers. Controllers only
// watch Nodes there.
func (c *WakeupChecker) workloadWokenKeys(stepper *engine.Stepper, before, after *unstructured.Unstructured) []engine.Key {
	node := func(object *unstructured.Unstructured) *corev1.Node {
		if object == nil {
			return nil
		}
		typed, _ := c.Sim.Workload.Store.Typed(object).(*corev1.Node)
		return typed
	}
	c.workloadEvents = nil
	handler := workload.NodeEventHandler(func(node *corev1.Node) {
		c.workloadEvents = append(c.workloadEvents, engine.WorkloadEvent{Cluster: ClusterKey, Node: node})
	})
	nodeBefore, nodeAfter := node(before), node(after)
	switch {
	case nodeBefore == nil && nodeAfter == nil:
	case nodeBefore == nil:
		handler.OnAdd(nodeAfter, false)
	case nodeAfter == nil:
		handler.OnDelete(nodeBefore)
	default:
		handler.OnUpdate(nodeBefore, nodeAfter)
	}
	keys, err := stepper.KeysForWorkloadEvents(c.Sim.Runner.Context)
	if err != nil {
		c.Sim.ReportViolation(InvariantSimulator, "%v", err)
	}
	return keys
}

// unwatchedReads lists objects that a controller reads from a cache without a watch, and the reason.
// Its plans must request a recheck, as for all objects that are read from the API server.
var unwatchedReads = map[[2]string]string{
	{"kubeadmcontrolplane", "Node"}: "it reads the Nodes when it asks the Pods and etcd members on them, at its own interval; otherwise each heartbeat would cause requests to all of them",

	{"etcdrestore", "Machine"}: "it polls etcd on the machines anyway, and reads them only while a cluster is unreachable or restored",
	{"etcdrestore", "Node"}:    "it polls them in the last steps of a restore, because their cache may be from before it",

	{"machineset", "KubeadmConfigTemplate"}: "it polls the templates of its MachineDeployment during a rollout in place",
	{"machineset", "DockerMachineTemplate"}: "it polls the templates of its MachineDeployment during a rollout in place",

	{"machineheal", "MachineHealthCheck"}: "it polls while a Machine has a problem",
	{"hostreboot", "Node"}:                "it polls while a Machine has a record",

	{"machineupdate", "Cluster"}:       "it polls during an update",
	{"machineupdate", "KubeadmConfig"}: "it polls during an update",
	{"machineupdate", "DockerMachine"}: "it polls during an update",
	{"machineupdate", "Node"}:          "it polls during an update",
}

// requeues reports whether a plan is followed by another one without an event. A plan with actions
// always is. One that depends on an unwatched object must request a recheck.
func (c *WakeupChecker) requeues(change planChange, object *unstructured.Unstructured) bool {
	if len(change.before.Planned) > 0 {
		return true
	}
	kind := object.GroupVersionKind().GroupKind()
	if c.Steppers[change.stepper].Name() == "dnsspread" && (kind.Kind == podKind.Kind || kind.Kind == "ReplicaSet") {
		return true // it follows the readiness of CoreDNS, whose events package addons sends; a missed one leaves the Pods on one Node there
	}
	_, excepted := unwatchedReads[[2]string{c.Steppers[change.stepper].Name(), kind.Kind}]
	watched := change.cacheReads.contains(kind, object) || kind == NodeKind.GroupKind()
	return (!watched || excepted) && change.before.RequeueAfter > 0
}

func (c *WakeupChecker) schemaOf(object *unstructured.Unstructured) *apiextensionsv1.JSONSchemaProps {
	kind := object.GroupVersionKind()
	for _, crd := range c.Sim.Runner.CRDs {
		if crd.Spec.Group != kind.Group || crd.Spec.Names.Kind != kind.Kind {
			continue
		}
		for _, version := range crd.Spec.Versions {
			if version.Name == kind.Version && version.Schema != nil {
				return version.Schema.OpenAPIV3Schema
			}
		}
	}
	return nil
}

// planDifference describes how two plans differ, or returns "". It ignores the time of the next recheck
// and the content of Secrets, because keys are generated each time.
func planDifference(before, after engine.ReconcileResult) string {
	switch actionsBefore, actionsAfter := actionsText(before), actionsText(after); {
	case before.Outcome != after.Outcome:
		return fmt.Sprintf("%s instead of %s", after.Outcome, before.Outcome)
	case actionsBefore != actionsAfter:
		return fmt.Sprintf("actions %s instead of %s", cmp.Or(actionsAfter, "none"), cmp.Or(actionsBefore, "none"))
	case (before.Status == nil) != (after.Status == nil):
		return "only one of the plans has a status"
	case before.Status == nil || apistore.EqualJSON(before.Status.Object, after.Status.Object): // much faster than the next
	case !equality.Semantic.DeepEqual(before.Status.Object, after.Status.Object):
		return "status " + strings.Join(differingPaths(before.Status.Object["status"], after.Status.Object["status"], ""), ", ")
	}
	return ""
}

func actionsText(result engine.ReconcileResult) string {
	var out strings.Builder
	for _, action := range result.Planned {
		fmt.Fprint(&out, action, "; ")
		if _, operate := action.(plan.Operate); operate || action.Target().Kind == SecretKind.Kind {
			continue
		}
		if raw, err := json.Marshal(action); err == nil {
			out.Write(raw)
		}
	}
	return out.String()
}

// differingPaths returns the paths at which two JSON values differ.
func differingPaths(before, after any, path string) []string {
	fieldsBefore, isMapBefore := before.(map[string]any)
	fieldsAfter, isMapAfter := after.(map[string]any)
	if !isMapBefore || !isMapAfter {
		return []string{fmt.Sprintf("%s: %v instead of %v", path, after, before)}
	}
	var paths []string
	for field := range fieldsBefore {
		if !equality.Semantic.DeepEqual(fieldsBefore[field], fieldsAfter[field]) {
			paths = append(paths, differingPaths(fieldsBefore[field], fieldsAfter[field], path+"."+field)...)
		}
	}
	for field := range fieldsAfter {
		if _, exists := fieldsBefore[field]; !exists {
			paths = append(paths, fmt.Sprintf("%s.%s: %v instead of nothing", path, field, fieldsAfter[field]))
		}
	}
	slices.Sort(paths)
	return paths
}

var crdKind = schema.GroupKind{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}

// OnceEach selects the first of all equivalent changes.
func OnceEach() func(Trial) bool {
	tried := map[Trial]bool{}
	return func(what Trial) bool {
		first := !tried[what]
		tried[what] = true
		return first
	}
}
