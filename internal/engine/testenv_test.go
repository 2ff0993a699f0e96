// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/recorder"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var (
	machineKind   = clusterv1.GroupVersion.WithKind("Machine")
	configMapKind = corev1.SchemeGroupVersion.WithKind("ConfigMap")
	subjectKey    = Key{Namespace: "default", Name: "subject"}
)

// snapshot has the Machine that the tested controller reconciles, and its ConfigMap.
type snapshot struct {
	Now         time.Time
	Machine     *clusterv1.Machine
	ConfigMap   *corev1.ConfigMap
	LastFailure *plan.Failure
}

// testEnv is an engine on a fake server with one controller, whose plans the test provides.
type testEnv struct {
	*testing.T
	server     client.WithWatch
	cache      *laggingCache
	reconciler *reconciler
	now        time.Time
	writes     []string
	logs       []string
	events     *events.FakeRecorder
	// refuse may return an error for a write.
	refuse    func(write string) error
	snapshots []snapshot
	// withoutWork lets the controller treat its Machine as missing.
	withoutWork bool
}

// laggingCache is a cache that a test can make stale.
type laggingCache struct {
	client.Reader
	server client.Reader
}

func (s *laggingCache) freezeAt(objects ...client.Object) {
	s.Reader = fake.NewClientBuilder().WithScheme(testScheme()).WithObjects(objects...).Build()
}

func (s *laggingCache) catchUp() { s.Reader = s.server }

// testManager implements the methods of a manager that an engine uses.
type testManager struct {
	manager.Manager
	logger   logr.Logger
	recorder recorder.EventRecorder
	scheme   *runtime.Scheme
}

func (m testManager) GetLogger() logr.Logger                         { return m.logger }
func (m testManager) GetEventRecorder(string) recorder.EventRecorder { return m.recorder }
func (m testManager) GetScheme() *runtime.Scheme                     { return m.scheme }

func testScheme() *runtime.Scheme {
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{scheme.AddToScheme, clusterv1.AddToScheme} {
		if err := add(known); err != nil {
			panic(err)
		}
	}
	return known
}

type planner func(snapshot) plan.Plan[clusterv1.MachineStatus]

func newTestEnv(t *testing.T, options Options, outputs []Output, decide planner, objects ...client.Object) *testEnv {
	env := &testEnv{T: t, now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), events: events.NewFakeRecorder(100)}
	known := testScheme()
	env.server = interceptor.NewClient(
		fake.NewClientBuilder().WithScheme(known).WithObjects(objects...).WithStatusSubresource(&clusterv1.Machine{}).WithReturnManagedFields().Build(),
		env.recordWrites())
	env.cache = &laggingCache{Reader: env.server, server: env.server}
	log := funcr.New(func(prefix, args string) { env.logs = append(env.logs, prefix+" "+args) }, funcr.Options{})
	options.Now = func() time.Time { return env.now }
	e := &Engine{
		manager: testManager{logger: log, recorder: env.events, scheme: known}, options: options, now: options.Now,
		cache: env.cache, apiReader: env.server, writer: env.server,
		providerKinds: &providerKinds{reader: env.cache, roles: map[kindRole]bool{}},
	}
	c := Controller[snapshot, clusterv1.MachineStatus]{
		Name: "tested", Kind: machineKind, Outputs: outputs,
		Inputs:  []Input{For(&clusterv1.Machine{}), Owns(&corev1.ConfigMap{}, machineKind.GroupKind())},
		Observe: env.observe,
		Object: func(s snapshot) client.Object {
			if s.Machine == nil || env.withoutWork {
				return nil
			}
			return s.Machine
		},
		Plan: func(s snapshot) plan.Plan[clusterv1.MachineStatus] {
			env.snapshots = append(env.snapshots, s)
			return decide(s)
		},
		Invariants: func(_ snapshot, p plan.Plan[clusterv1.MachineStatus]) []string {
			if p.Outcome.Reason == "BreaksInvariant" {
				return []string{"an invariant of the kind"}
			}
			return nil
		},
		DebouncedStatusFields: []string{"phase"}, PromptStatusFields: []string{"nodeRef"},
		Gauges: []Gauge[snapshot]{{Name: "slipway_tested", Labels: []string{"machine", "version"}, Samples: func(s snapshot, _ plan.Outcome) []Sample {
			return []Sample{{Labels: []string{s.Machine.Name, s.Machine.Spec.Version}, Value: float64(s.Machine.Generation)}}
		}}},
	}
	env.reconciler = newReconciler(e, c)
	return env
}

func (env *testEnv) observe(ctx context.Context, reader Reader, key Key) (snapshot, error) {
	observed := snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
	machine := &clusterv1.Machine{}
	if err := reader.Get(ctx, key, machine); err != nil {
		return observed, client.IgnoreNotFound(err)
	}
	observed.Machine = machine
	configMap := &corev1.ConfigMap{}
	switch err := reader.Get(ctx, key, configMap); {
	case err == nil:
		observed.ConfigMap = configMap
	case !apierrors.IsNotFound(err):
		return observed, err
	}
	return observed, nil
}

// recordWrites records each write, and returns the error of refuse.
func (env *testEnv) recordWrites() interceptor.Funcs {
	note := func(verb string, name string) error {
		write := verb + " " + name
		env.writes = append(env.writes, write)
		if env.refuse != nil {
			return env.refuse(write)
		}
		return nil
	}
	return interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			if err := note("create", object.GetObjectKind().GroupVersionKind().Kind); err != nil {
				return err
			}
			return c.Create(ctx, object, options...)
		},
		Delete: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.DeleteOption) error {
			if err := note("delete", object.GetObjectKind().GroupVersionKind().Kind); err != nil {
				return err
			}
			return c.Delete(ctx, object, options...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			if err := note("patch", object.GetObjectKind().GroupVersionKind().Kind); err != nil {
				return err
			}
			return c.Patch(ctx, object, patch, options...)
		},
		Apply: func(ctx context.Context, c client.WithWatch, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
			if err := note("apply", fmt.Sprintf("%T", object)); err != nil {
				return err
			}
			return c.Apply(ctx, object, options...)
		},
		SubResourceApply: func(ctx context.Context, c client.Client, subresource string, object runtime.ApplyConfiguration, options ...client.SubResourceApplyOption) error {
			if err := note("apply", subresource); err != nil {
				return err
			}
			return c.SubResource(subresource).Apply(ctx, object, options...)
		},
	}
}

// reconcile runs one reconcile of the subject and returns its writes.
func (env *testEnv) reconcile() (reconcile.Result, []string) {
	env.Helper()
	env.writes = nil
	result, err := env.reconciler.reconcile(env.Context(), reconcile.Request{NamespacedName: subjectKey})
	if err != nil {
		env.Fatalf("reconcile: %v", err)
	}
	return result, env.writes
}

func (env *testEnv) countLogs(text string) int {
	count := 0
	for _, line := range env.logs {
		if strings.Contains(line, text) {
			count++
		}
	}
	return count
}

func (env *testEnv) countEvents(text string) int {
	count := 0
	for {
		select {
		case event := <-env.events.Events:
			if strings.Contains(event, text) {
				count++
			}
		default:
			return count
		}
	}
}

func testMachine() *clusterv1.Machine {
	return &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: subjectKey.Namespace, Name: subjectKey.Name, UID: "subject-uid"}}
}

func testConfigMap(by string) *corev1.ConfigMap {
	yes := true
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{
		Namespace: subjectKey.Namespace, Name: subjectKey.Name, UID: "configmap-uid",
		OwnerReferences: []metav1.OwnerReference{{APIVersion: clusterv1.GroupVersion.String(), Kind: "Machine", Name: by, UID: "subject-uid", Controller: &yes}},
	}}
}

// createConfigMap plans to create the ConfigMap until the snapshot has it.
func createConfigMap(s snapshot) plan.Plan[clusterv1.MachineStatus] {
	status := clusterv1.MachineStatus{Phase: "Pending"}
	if s.LastFailure != nil {
		status.Phase = "Failed"
	}
	if s.ConfigMap != nil && metav1.IsControlledBy(s.ConfigMap, s.Machine) {
		status.Phase = "Running"
		return plan.New(plan.Converge("Done"), status)
	}
	wanted := testConfigMap(s.Machine.Name)
	wanted.UID = ""
	return plan.New(plan.Act("Creating", "", plan.Create{Object: plan.Intent(configMapKind, wanted), Reason: "it is wanted"}), status)
}

func writesConfigMaps() []Output {
	return []Output{Writes(machineKind, "patch", "patch status"), Writes(configMapKind, "create", "delete")}
}
