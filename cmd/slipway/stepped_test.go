// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"sync"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
	memory "github.com/slipway-project/slipway/internal/providers/memory/operations"
)

// steppedManagement is an in-memory API server with all controllers except the Docker provider. They run in real time,
// and connect to workload clusters over the network.
type steppedManagement struct {
	*testing.T
	store    *lockedStore
	steppers []*engine.Stepper
	// nextStep is the time of the next reconcile of each object by each controller.
	nextStep map[string]time.Time
	stop     func()
}

func newSteppedManagement(t *testing.T) *steppedManagement {
	t.Helper()
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	store, err := apistore.New("management", known, time.Now, definitions)
	if err != nil {
		t.Fatal(err)
	}
	store.ShareObjects() // copies would take half of the time
	s := &steppedManagement{T: t, store: &lockedStore{Client: store, store: store}}
	s.start()
	t.Cleanup(func() { s.stop() })
	return s
}

// start simulates a new process: only the objects in the store survive.
func (s *steppedManagement) start() {
	s.Helper()
	fleet, err := clusters.NewServer()
	if err != nil {
		s.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.stop = func() {
		cancel()
		fleet.Close()
	}
	connections := connectWorkloads(ctx, s.store).(briefConnections).Connections
	bench := engine.StepperOptions{
		Scheme: s.store.Scheme(), Cache: s.store, APIReader: s.store, Writer: s.store, Now: time.Now, Workloads: connections,
		Operators: map[string]engine.Operator{memory.System: memory.NewOperator(fleet, s.store), etcd.System: workload.NewEtcdOperator(connections)},
	}
	s.steppers, s.nextStep = nil, map[string]time.Time{}
	for _, registered := range append(coreControllers(), memoryControllers(fleet)...) {
		s.steppers = append(s.steppers, registered.newStepper(bench))
	}
}

// stepAll runs the controllers until they wait. Most objects have converged at any time, and reconciling them in each round would take
// most of the time. So they are skipped until they change, or until no other object makes progress.
func (s *steppedManagement) stepAll() {
	s.Helper()
	idle := map[string]string{} // resource versions
	for range 100 {             // then the caller checks its timeout
		complete := len(idle) == 0
		if s.round(idle) {
			continue
		}
		if complete {
			return
		}
		clear(idle)
	}
}

// round runs every controller once for each of its objects that is not idle, and reports whether one has written.
func (s *steppedManagement) round(idle map[string]string) (progress bool) {
	s.Helper()
	s.store.collectGarbage()
	for _, stepper := range s.steppers {
		for _, object := range s.store.objectsOf(stepper) {
			key := client.ObjectKeyFromObject(object)
			at := stepper.Name() + " " + key.String()
			if idle[at] == object.GetResourceVersion() || time.Now().Before(s.nextStep[at]) {
				continue
			}
			pass, err := stepper.Reconcile(s.Context(), key)
			if err != nil && !apierrors.IsConflict(err) {
				s.Logf("%s: %v", at, err)
			}
			for _, broken := range pass.Violations {
				s.Errorf("%s: %s", at, broken)
			}
			if testing.Verbose() && len(pass.Applied) > 0 {
				s.Logf("%s: %s, %v", at, pass.Outcome, pass.Applied)
			}
			if pass.Failure != nil {
				s.Logf("%s failed: %s", at, pass.Failure.Message)
				s.nextStep[at] = time.Now().Add(100 * time.Millisecond)
			}
			if progress = progress || len(pass.Applied) > 0; len(pass.Applied) == 0 && pass.Outcome.Kind == plan.Converged {
				idle[at] = object.GetResourceVersion()
			}
		}
	}
	return progress
}

// TestClusterInMemoryStepped is TestClusterInMemory without kube-apiserver. It needs no binaries, and logs the actions
// of each controller.
func TestClusterInMemoryStepped(t *testing.T) {
	t.Parallel()
	s := newSteppedManagement(t)
	testClusterInMemory(&testManagement{T: t, client: s.store, namespace: "default", step: s.stepAll, restartControllers: func() { s.stop(); s.start() }})
}

// lockedStore makes the store safe for concurrent use: connections read Secrets at any time.
type lockedStore struct {
	client.Client
	store *apistore.Store
	mu    sync.Mutex
}

func (l *lockedStore) objectsOf(stepper *engine.Stepper) []*unstructured.Unstructured {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.store.All(stepper.Kind().GroupKind())
}

// collectGarbage deletes objects whose owners are gone.
func (l *lockedStore) collectGarbage() {
	l.mu.Lock()
	defer l.mu.Unlock()
	living := map[types.UID]bool{}
	var all []*unstructured.Unstructured
	for _, kind := range l.store.Kinds() {
		for _, object := range l.store.All(kind) {
			living[object.GetUID()] = true
			all = append(all, object)
		}
	}
	for _, object := range all {
		owned := len(object.GetOwnerReferences()) == 0
		for _, owner := range object.GetOwnerReferences() {
			owned = owned || living[owner.UID]
		}
		if !owned && object.GetDeletionTimestamp() == nil {
			_ = l.store.Delete(context.Background(), object.DeepCopy())
		}
	}
}

func (l *lockedStore) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Client.Get(ctx, key, object, options...)
}

func (l *lockedStore) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Client.List(ctx, list, options...)
}

func (l *lockedStore) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Client.Create(ctx, object, options...)
}

func (l *lockedStore) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Client.Apply(ctx, object, options...)
}

func (l *lockedStore) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Client.Patch(ctx, object, patch, options...)
}

func (l *lockedStore) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Client.Delete(ctx, object, options...)
}

func (l *lockedStore) Status() client.SubResourceWriter {
	return lockedStatus{l.Client.Status(), &l.mu}
}

type lockedStatus struct {
	client.SubResourceWriter
	mu *sync.Mutex
}

func (l lockedStatus) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.SubResourceApplyOption) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.SubResourceWriter.Apply(ctx, object, options...)
}
