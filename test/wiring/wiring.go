// SPDX-License-Identifier: Apache-2.0

// Package wiring runs single controllers on a real API server, which is both the management cluster and the workload cluster of
// Cluster default/demo. The test does the part of all other controllers.
package wiring

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"
	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// Env is the server of one test.
type Env struct {
	*testing.T
	Client client.WithWatch
	Config *rest.Config
	Engine *engine.Engine
	// Workload is the way of the controllers to the workload cluster.
	Workload *Relay

	manager manager.Manager
	mu      *sync.Mutex
	// planned is the generation of the Cluster in the last plan for each object, by name.
	planned map[string]int64
}

// New starts a server with these CRDs. The test adds controllers, and then calls Start.
func New(t *testing.T, crds ...client.Object) *Env {
	t.Helper()
	server, scheme := servers.StartBare(t), runtime.NewScheme()
	server.Install(t, crds...)
	e := &Env{T: t, Config: server.Config(), Workload: startRelay(t, server.Address()), mu: &sync.Mutex{}, planned: map[string]int64{}}
	e.Must(errors.Join(clientgoscheme.AddToScheme(scheme), clusterv1.AddToScheme(scheme), addonsv1.AddToScheme(scheme)))
	var err error
	e.Client, err = client.NewWithWatch(server.Config(), client.Options{Scheme: scheme})
	e.Must(err)
	e.manager, err = manager.New(server.Config(), manager.Options{
		Scheme: scheme, Logger: testr.New(t), Metrics: metricsserver.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)}, // -count repeats the names
	})
	e.Must(err)
	connections := workload.New(workload.Options{Secrets: e.manager.GetAPIReader(), Clusters: e.manager.GetCache(), Log: e.manager.GetLogger()})
	e.Must(e.manager.Add(connections))
	e.Engine = engine.New(e.manager, engine.Options{Workloads: connections})
	e.Create(credentials.KubeconfigSecret("default", "demo", server.Kubeconfig(t, e.Workload.listener.Addr().String())))
	return e
}

// AddObserved adds a controller for ExpectNoWrites. cluster returns the Cluster of a snapshot.
func AddObserved[Snapshot, Status any](e *Env, c engine.Controller[Snapshot, Status], cluster func(Snapshot) *clusterv1.Cluster) {
	e.Helper()
	decide := c.Plan
	c.Plan = func(s Snapshot) plan.Plan[Status] {
		if seen := cluster(s); seen != nil {
			e.mu.Lock()
			e.planned[c.Object(s).GetName()] = seen.Generation
			e.mu.Unlock()
		}
		return decide(s)
	}
	e.Must(engine.Add(e.Engine, c))
}

// Start runs the controllers until the test ends.
func (e *Env) Start() {
	ctx, cancel := context.WithCancel(e.Context())
	ended := make(chan error, 1)
	go func() { ended <- e.manager.Start(ctx) }()
	e.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			e.Errorf("manager: %v", err)
		}
	})
}

// In returns the same server and controllers for a subtest.
func (e *Env) In(t *testing.T) *Env {
	sub := *e
	sub.T = t
	return &sub
}

// Must ends the test after an error.
func (e *Env) Must(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

// Create creates an object.
func (e *Env) Create(object client.Object) {
	e.Helper()
	e.Must(e.Client.Create(e.Context(), object))
}

// Get reads an object of the namespace default.
func (e *Env) Get(name string, object client.Object) {
	e.Helper()
	e.Must(e.Client.Get(e.Context(), client.ObjectKey{Namespace: "default", Name: name}, object))
}

// debounce is longer than the engine delays the status of a settled object.
const debounce = 1500 * time.Millisecond

// ExpectNoWrites reconciles all objects, and checks that this writes no object of these core kinds.
func (e *Env) ExpectNoWrites(kinds ...string) {
	e.Helper()
	before := e.resourceVersions(kinds)
	e.reconcileAll()
	time.Sleep(debounce)
	e.reconcileAll() // it writes a delayed status
	e.reconcileAll() // the reconciles of an object do not overlap, so the last one has ended
	if diff := cmp.Diff(before, e.resourceVersions(kinds)); diff != "" {
		e.Errorf("objects were written although nothing changed (-before +after):\n%s", diff)
	}
}

// reconcileAll changes the Cluster's spec, and waits for a plan for each object. A change of its metadata would trigger no reconcile.
func (e *Env) reconcileAll() {
	e.Helper()
	cluster := &clusterv1.Cluster{}
	e.Get("demo", cluster)
	patch := fmt.Appendf(nil, `{"spec": {"clusterNetwork": {"serviceDomain": "g%d.local"}}}`, cluster.Generation)
	e.Must(e.Client.Patch(e.Context(), cluster, client.RawPatch(types.MergePatchType, patch)))
	eventually.NoProblem(e, "all objects are reconciled", func() string {
		e.mu.Lock()
		defer e.mu.Unlock()
		if len(e.planned) == 0 {
			return "no plan was observed"
		}
		for name, generation := range e.planned {
			if generation < cluster.Generation {
				return name + " has no new plan"
			}
		}
		return ""
	})
}

func (e *Env) resourceVersions(kinds []string) map[string]string {
	e.Helper()
	versions := map[string]string{}
	for _, kind := range kinds {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(clusterv1.GroupVersion.WithKind(kind + "List"))
		e.Must(e.Client.List(e.Context(), list))
		for _, item := range list.Items {
			versions[kind+" "+item.Name] = item.ResourceVersion
		}
	}
	return versions
}
