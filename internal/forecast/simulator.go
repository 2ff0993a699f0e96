// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Controller creates the stepper of a controller, without the type parameters of engine.NewStepper.
type Controller func(engine.StepperOptions) *engine.Stepper

// Options configure a Simulator.
type Options struct {
	// Scheme contains the Go types that the controllers read.
	Scheme *runtime.Scheme
	// CRDs are installed in the management cluster.
	CRDs []*apiextensionsv1.CustomResourceDefinition
	// Start is the initial time of the simulated clock.
	Start time.Time
	// RoundDuration is how far the clock moves after a round with changes; 0 means a second.
	// Controllers that delay something see that time.
	RoundDuration time.Duration
	// Controllers act in this order.
	Controllers []Controller
}

// Simulator runs controllers on a management cluster in memory, with simulated infrastructure and
// workload clusters.
type Simulator struct {
	// visible has the values of variables that effects may show.
	visible visibility

	// Store is the API of the management cluster.
	Store *apistore.Store
	// Notes are sorted sentences about assumptions.
	Notes []string

	options  Options
	now      time.Time
	steppers []*engine.Stepper
	// operators get extensions when a management cluster is copied.
	operators  map[string]engine.Operator
	extensions *extensions.Preview
	clusters   map[types.NamespacedName]*workloadCluster
	// provisionalNames contains the objects that are named after a generated UID, as "Kind
	// namespace/name".
	provisionalNames map[string]bool
	// evictionsRequested and replicas (by object) show which actions are repetitions.
	evictionsRequested map[plan.Ref]bool
	replicas           map[string]int64
	actions            []Action
	reconciles         map[reconcileKey]*lastReconcile
	hosts              []Host
	ways               wayLog
	equal              equalMachines
	// blocked are the objects that the simulated infrastructure could not provision in the last round.
	blocked []PendingObject
	// awaitsWindows makes Run skip the time until a maintenance window opens. It counts these openings.
	awaitsWindows  bool
	openings       int
	windowWarnings []string
	// moveWarnings describe the volumes that have moved.
	moveWarnings []string
	// pruned has the deletions of a forecast.
	pruned pruning
	// untrackedChanges counts changes that no store shows.
	untrackedChanges uint64
	// chartsHidden and settingsHidden are true if the user may not list these kinds.
	chartsHidden, settingsHidden bool
	// changedSettings are the Clusters, as namespace/name, whose settings a forecast changes.
	changedSettings []string
	// simulatedAs has the equal Cluster that a forecast of classes has simulated instead of another.
	simulatedAs map[types.NamespacedName]types.NamespacedName
	// idle is true if the last round of Run changed nothing.
	idle bool
	// reconcileCount counts the reconciles of all controllers.
	reconcileCount int
	// currentController is reconciling, and has made the queries in reads.
	currentController int
	reads             []dependency
	// factsFuncs extract the relevant facts from objects of a kind; factsCache holds the latest
	// results.
	factsFuncs map[factsFuncKey]func(client.Object) string
	factsCache map[factsKey]cachedFacts
}

// Host is a host that the simulated infrastructure has created or updated. Only its real provider knows details
// such as the image.
type Host struct {
	Machine types.NamespacedName
	Version string
	// Object is the provider's object for the host.
	Object *unstructured.Unstructured
	// Architecture is that of its Host; empty for other providers.
	Architecture string
}

// New returns a simulator without objects.
func New(options Options) (*Simulator, error) {
	s := &Simulator{
		options: options, now: options.Start, clusters: map[types.NamespacedName]*workloadCluster{},
		provisionalNames: map[string]bool{}, evictionsRequested: map[plan.Ref]bool{}, replicas: map[string]int64{},
		reconciles: map[reconcileKey]*lastReconcile{}, factsFuncs: map[factsFuncKey]func(client.Object) string{}, factsCache: map[factsKey]cachedFacts{},
	}
	store, err := apistore.New("management", options.Scheme, s.Now, options.CRDs)
	if err != nil {
		return nil, err
	}
	store.ShareObjects()
	store.TrackChanges()
	s.Store = store
	reader := trackingClient{store, s}
	bench := engine.StepperOptions{
		Scheme: options.Scheme, Cache: reader, APIReader: reader, Writer: store, Now: s.Now, OmitText: true, IgnoreSteps: true,
		Workloads: workloadConnections{s}, Operators: map[string]engine.Operator{etcd.System: etcdOperator{s}, inplace.System: Nodes{}},
	}
	s.operators = bench.Operators
	for _, controller := range options.Controllers {
		s.steppers = append(s.steppers, controller(bench))
	}
	return s, nil
}

// Now returns the simulated time.
func (s *Simulator) Now() time.Time { return s.now }

// Apply does what "kubectl apply --server-side" does, without validation and admission.
func (s *Simulator) Apply(object *unstructured.Unstructured, manager string, force bool) error {
	if _, err := s.Store.ApplyObject(object, manager, force, ""); err != nil {
		return fmt.Errorf("apply %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return nil
}

// changeCount counts all changes in the simulation.
func (s *Simulator) changeCount() uint64 {
	sum := s.Store.ResourceVersion() + s.untrackedChanges
	for _, c := range s.clusters {
		sum += c.store.ResourceVersion()
	}
	return sum
}

// servedKind returns the served version of a provider's kind, and the version of the contract, by the
// labels of its CRD.
func (s *Simulator) servedKind(ref contract.Ref) (schema.GroupVersionKind, string, bool) {
	crd := s.Store.Find(definitionKind, types.NamespacedName{Name: contract.CRDName(ref.GroupKind())})
	if crd == nil {
		return schema.GroupVersionKind{}, "", false
	}
	contractVersion, apiVersion, ok := contract.ServedVersion(crd.GetLabels())
	return ref.GroupKind().WithVersion(apiVersion), contractVersion, ok
}

var definitionKind = schema.GroupKind{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}

// providerObject returns the provider's object behind a reference; nil if there is none.
func (s *Simulator) providerObject(field clusterv1.ContractVersionedObjectReference, namespace string) *contract.Object {
	_, contractVersion, ok := s.servedKind(contract.RefFrom(field))
	if !ok {
		return nil
	}
	existing := s.Store.Find(contract.RefFrom(field).GroupKind(), types.NamespacedName{Namespace: namespace, Name: field.Name})
	if existing == nil {
		return nil
	}
	return &contract.Object{Unstructured: existing, Contract: contractVersion}
}

func (s *Simulator) clusterObjects() []*clusterv1.Cluster {
	return apistore.TypedObjects[clusterv1.Cluster](s.Store, clusterv1.GroupVersion.WithKind("Cluster"))
}

func (s *Simulator) machineObjects() []*clusterv1.Machine {
	return apistore.TypedObjects[clusterv1.Machine](s.Store, clusterv1.GroupVersion.WithKind("Machine"))
}

// collectGarbage deletes objects without any existing owner, as Kubernetes' garbage collector does.
func (s *Simulator) collectGarbage() error {
	if s.idle {
		return nil
	}
	existing := map[types.UID]bool{}
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			existing[object.GetUID()] = true
		}
	}
	for _, kind := range s.Store.Kinds() {
		for _, object := range s.Store.All(kind) {
			list, _, _ := unstructured.NestedFieldNoCopy(object.Object, "metadata", "ownerReferences")
			owners, _ := list.([]any)
			if len(owners) == 0 || object.GetDeletionTimestamp() != nil {
				continue
			}
			if !slices.ContainsFunc(owners, func(owner any) bool { return existing[uidOf(owner)] }) {
				if err := s.Store.Delete(context.Background(), object); client.IgnoreNotFound(err) != nil {
					return err
				}
			}
		}
	}
	return nil
}

// uidOf returns the UID in an owner reference.
func uidOf(owner any) types.UID {
	fields, _ := owner.(map[string]any)
	uid, _ := fields["uid"].(string)
	return types.UID(uid)
}

// simulateEnvironment does one round of work for everything that is not a controller of ours.
func (s *Simulator) simulateEnvironment() error {
	s.blocked = nil
	if err := s.collectGarbage(); err != nil {
		return err
	}
	for _, cluster := range s.clusterObjects() {
		if err := s.reconcileInfrastructure(cluster); err != nil {
			return err
		}
		if err := cmp.Or(s.assumeSnapshot(cluster), s.applyVolumePolicy(cluster)); err != nil {
			return err
		}
	}
	s.noteForeignPools()
	for _, machine := range s.machineObjects() {
		if m := s.equal.copyOf(machineGroupKind, client.ObjectKeyFromObject(machine)); m != nil {
			s.followHost(m, machine)
			continue
		}
		if err := cmp.Or(s.assumeMoves(machine), s.releaseHooks(machine)); err != nil {
			return err
		}
		if err := s.followUpdate(machine); err != nil {
			return err
		}
		if err := s.reconcileHost(machine); err != nil {
			return err
		}
	}
	for _, c := range s.sortedClusters() {
		if err := c.runControllers(); err != nil {
			return err
		}
	}
	return s.alignBatches(machineGroupKind)
}

func (s *Simulator) sortedClusters() []*workloadCluster {
	var all []*workloadCluster
	for _, c := range s.clusters {
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b *workloadCluster) int { return strings.Compare(a.key.String(), b.key.String()) })
	return all
}
