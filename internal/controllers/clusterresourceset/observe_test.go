// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta/testrestmapper"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var testTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// fakeReader reads from in-memory clients of a management and a workload cluster. Lists of sets are in reverse
// order.
type fakeReader struct {
	client.Reader
	workload      client.Client
	uncachedReads *[]string
}

func (m fakeReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	err := m.Reader.List(ctx, list, options...)
	if sets, ok := list.(*addonsv1.ClusterResourceSetList); ok {
		slices.Reverse(sets.Items)
	}
	return err
}

func (m fakeReader) APIReader() client.Reader    { return recordingReader{m.Reader, m.uncachedReads} }
func (m fakeReader) Now() time.Time              { return testTime }
func (m fakeReader) LastFailure() *plan.Failure  { return nil }
func (m fakeReader) Workloads() engine.Workloads { return fakeWorkloads{workload: m.workload} }

func (m fakeReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return nil, engine.ErrNoProvider
}

// recordingReader records reads that bypass the cache.
type recordingReader struct {
	client.Reader
	names *[]string
}

func (n recordingReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	*n.names = append(*n.names, key.Name)
	return n.Reader.Get(ctx, key, object, options...)
}

type fakeWorkloads struct {
	engine.Workloads
	workload client.Client
}

func (w fakeWorkloads) Reader(ctx context.Context, key engine.Key) (client.Reader, error) {
	return w.Writer(ctx, key)
}

func (w fakeWorkloads) Writer(context.Context, engine.Key) (client.Client, error) {
	if w.workload == nil {
		return nil, engine.ErrNotConnected
	}
	return w.workload, nil
}

func (w fakeWorkloads) Probe(engine.Key) engine.Probe { return engine.Probe{} }

// Subscribe is not used.
func (w fakeWorkloads) Subscribe(context.Context) <-chan engine.WorkloadEvent { return nil }

func newFakeClient(t *testing.T, get func(key client.ObjectKey) error, objects ...client.Object) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, clusterv1.AddToScheme, addonsv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	funcs := interceptor.Funcs{}
	if get != nil {
		funcs.Get = func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			if err := get(key); err != nil {
				return err
			}
			return c.Get(ctx, key, object, options...)
		}
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithRESTMapper(testrestmapper.TestOnlyStaticRESTMapper(scheme)).
		WithObjects(objects...).WithInterceptorFuncs(funcs).Build()
}

// clusterWithSets returns a Cluster and three sets with one ConfigMap each.
func clusterWithSets(strategy addonsv1.ClusterResourceSetStrategy) []client.Object {
	cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", UID: "cluster-uid", Labels: map[string]string{"cni": "default"}}}
	cluster.Status.Initialization.ControlPlaneInitialized = new(true)
	objects := []client.Object{cluster}
	for name, manifest := range map[string]string{
		"a": "apiVersion: example.org/v1\nkind: Thing\nmetadata: {name: thing}\n",
		"b": "apiVersion: v1\nkind: Secret\nmetadata: {name: b}\n",
		"c": "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: c}\n",
	} {
		objects = append(objects,
			&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Data: map[string]string{"x": manifest}},
			&addonsv1.ClusterResourceSet{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Spec: addonsv1.ClusterResourceSetSpec{
				ClusterSelector: metav1.LabelSelector{MatchLabels: map[string]string{"cni": "default"}}, Strategy: string(strategy),
				Resources: []addonsv1.ResourceRef{{Kind: "ConfigMap", Name: name}},
			}})
	}
	return objects
}

func observeDemo(t *testing.T, workload client.Client, objects ...client.Object) BindingSnapshot {
	t.Helper()
	s, err := observeBinding(t.Context(), fakeReader{Reader: newFakeClient(t, nil, objects...), workload: workload, uncachedReads: &[]string{}}, engine.Key{Namespace: "default", Name: "demo"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// withNewBinding adds the binding that the plan creates.
func withNewBinding(t *testing.T, objects []client.Object, s BindingSnapshot) []client.Object {
	t.Helper()
	actions := PlanBinding(s).Actions
	create, ok := actions[len(actions)-1].(plan.Create)
	if !ok {
		t.Fatalf("plan = %v, want a new binding at the end", actions)
	}
	binding := &addonsv1.ClusterResourceSetBinding{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(create.Object.Object, binding); err != nil {
		t.Fatal(err)
	}
	return append(objects, binding)
}

// Sets are sorted by name, and only the next resource to apply is looked up in the workload cluster.
func TestOnlyDueResourceIsLookedUp(t *testing.T) {
	objects := clusterWithSets(addonsv1.ClusterResourceSetStrategyApplyOnce)
	workload := newFakeClient(t, nil)
	s := observeDemo(t, workload, objects...)
	var names []string
	for _, set := range s.Sets {
		names = append(names, set.Name)
	}
	if diff := cmp.Diff([]string{"a", "b", "c"}, names); diff != "" {
		t.Errorf("order of sets (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(map[string][]Lookup{"ConfigMap/a": {{UnknownKind: true}}}, s.Lookups); diff != "" {
		t.Errorf("first lookups (-want +got):\n%s", diff)
	}
	// The unknown kind is recorded now, so the next resource follows.
	s = observeDemo(t, workload, withNewBinding(t, objects, s)...)
	want := map[string][]Lookup{"ConfigMap/a": {{UnknownKind: true}}, "ConfigMap/b": {{Namespaced: true}}}
	if diff := cmp.Diff(want, s.Lookups); diff != "" {
		t.Errorf("later lookups (-want +got):\n%s", diff)
	}
}

// An error response affects one resource; no response affects all.
func TestLookupErrors(t *testing.T) {
	objects := clusterWithSets(addonsv1.ClusterResourceSetStrategyApplyOnce)[:1]
	for _, object := range clusterWithSets(addonsv1.ClusterResourceSetStrategyApplyOnce)[1:] {
		if object.GetName() != "a" {
			objects = append(objects, object)
		}
	}
	refusing := newFakeClient(t, func(key client.ObjectKey) error {
		if key.Name == "b" {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, key.Name, errors.New("no"))
		}
		return nil
	})
	s := observeDemo(t, refusing, objects...)
	if !strings.Contains(s.LookupErrors["ConfigMap/b"], "forbidden") || s.ConnectionError != "" {
		t.Errorf("error response: lookup errors %v, connection error %q", s.LookupErrors, s.ConnectionError)
	}
	if s = observeDemo(t, refusing, withNewBinding(t, objects, s)...); len(s.Lookups["ConfigMap/c"]) != 1 {
		t.Errorf("the resource after the failed one is not looked up: %v", s.Lookups)
	}
	silent := newFakeClient(t, func(client.ObjectKey) error {
		return &url.Error{Op: "Get", URL: "https://x", Err: errors.New("no answer")}
	})
	if s := observeDemo(t, silent, objects...); s.ConnectionError == "" || s.Connecting || len(s.LookupErrors) != 0 {
		t.Errorf("no response: connection error %q, connecting %t, lookup errors %v", s.ConnectionError, s.Connecting, s.LookupErrors)
	}
	if s := observeDemo(t, nil, objects...); s.ConnectionError == "" || !s.Connecting {
		t.Errorf("not connected: connection error %q, connecting %t", s.ConnectionError, s.Connecting)
	}
}

// Resources that were applied once and for all are not read again.
func TestSetReadsOnlyPendingContent(t *testing.T) {
	for strategy, want := range map[addonsv1.ClusterResourceSetStrategy]bool{
		addonsv1.ClusterResourceSetStrategyApplyOnce: false, addonsv1.ClusterResourceSetStrategyReconcile: true,
	} {
		applied := &addonsv1.ClusterResourceSetBinding{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"},
			Spec: addonsv1.ClusterResourceSetBindingSpec{ClusterName: "demo", Bindings: []addonsv1.ResourceSetBinding{
				{ClusterResourceSetName: "b", Resources: []addonsv1.ResourceBinding{{ResourceRef: addonsv1.ResourceRef{Kind: "ConfigMap", Name: "b"}, Applied: new(true)}}},
			}},
		}
		for name, wanted := range map[string]bool{"a": true, "b": want} {
			var read []string
			reader := fakeReader{Reader: newFakeClient(t, nil, append(clusterWithSets(strategy), applied)...), uncachedReads: &read}
			if _, err := observeSet(t.Context(), reader, engine.Key{Namespace: "default", Name: name}); err != nil {
				t.Fatal(err)
			}
			if got := slices.Contains(read, name); got != wanted {
				t.Errorf("%s, set %s: read %t, want %t", strategy, name, got, wanted)
			}
		}
	}
}
