// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// fakeReader reads objects from memory. All reads of provider objects return the same error.
type fakeReader struct {
	client.Reader
	workloads engine.Workloads
	contract  error
}

func (m fakeReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return nil, m.contract
}
func (fakeReader) APIReader() client.Reader      { return nil }
func (fakeReader) Now() time.Time                { return testTime }
func (fakeReader) LastFailure() *plan.Failure    { return nil }
func (m fakeReader) Workloads() engine.Workloads { return m.workloads }

type fakeWorkloads struct {
	engine.Workloads
	nodes client.Reader
	err   error
	probe engine.Probe
}

func (c fakeWorkloads) Reader(context.Context, engine.Key) (client.Reader, error) {
	return c.nodes, c.err
}
func (c fakeWorkloads) Probe(engine.Key) engine.Probe { return c.probe }

func newFakeClient(t *testing.T, objects ...client.Object) client.Reader {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clusterv1.AddToScheme, corev1.AddToScheme} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	return fake.NewClientBuilder().WithScheme(known).WithObjects(objects...).Build()
}

func testObjects(template bool) []client.Object {
	yes := true
	check := &clusterv1.MachineHealthCheck{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "workers"}, Spec: clusterv1.MachineHealthCheckSpec{ClusterName: "demo"}}
	if template {
		check.Spec.Remediation.TemplateRef = clusterv1.MachineHealthCheckRemediationTemplateReference{APIVersion: "infrastructure.cluster.x-k8s.io/v1", Kind: "RebootTemplate", Name: "reboot"}
	}
	demo := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}
	demo.Status.Initialization = clusterv1.ClusterInitializationStatus{InfrastructureProvisioned: &yes, ControlPlaneInitialized: &yes}
	machine := func(name, cluster string) *clusterv1.Machine {
		return &clusterv1.Machine{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name},
			Spec:       clusterv1.MachineSpec{ClusterName: cluster, ProviderID: "test:////" + name},
		}
	}
	other := check.DeepCopy()
	other.Name = "other"
	elsewhere := check.DeepCopy()
	elsewhere.Name, elsewhere.Spec.ClusterName = "elsewhere", "another"
	return []client.Object{check, other, elsewhere, demo, machine("b", "demo"), machine("a", "demo"), machine("c", "another")}
}

func mustObserve(t *testing.T, reader fakeReader) Snapshot {
	t.Helper()
	snapshot, err := observe(t.Context(), reader, engine.Key{Namespace: "default", Name: "workers"})
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

func TestObserve(t *testing.T) {
	node := func(name, id string) *corev1.Node {
		return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.NodeSpec{ProviderID: id}}
	}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, testObjects(false)...), workloads: fakeWorkloads{
		nodes: newFakeClient(t, node("z", "test:////a"), node("other-host", "test:////x"), node("no-provider-id", "")),
		probe: engine.Probe{Connected: true, LastSuccess: testTime, ReachableSince: testTime.Add(-time.Hour), PreviousSuccess: testTime.Add(-2 * time.Hour)},
	}})
	if len(s.Machines) != 2 || s.Machines[0].Name != "a" || s.Machines[1].Name != "b" {
		t.Errorf("Machines %v", s.Machines)
	}
	if len(s.Others) != 1 || s.Others[0].Name != "other" {
		t.Errorf("other MachineHealthChecks %v", s.Others)
	}
	if diff := cmp.Diff([]Node{{Name: "z", ProviderID: "test:////a"}}, s.Nodes.Value); diff != "" || !s.Nodes.OK() {
		t.Errorf("Nodes (-want +got):\n%s", diff)
	}
	want := Connection{Connected: true, LastSuccess: testTime, ReachableSince: testTime.Add(-time.Hour), PreviousSuccess: testTime.Add(-2 * time.Hour)}
	if s.Connection != want {
		t.Errorf("connection %+v, want %+v", s.Connection, want)
	}
}

func TestObserveWithoutConnection(t *testing.T) {
	objects := testObjects(false)
	for name, workloads := range map[string]engine.Workloads{
		"no connection":  fakeWorkloads{err: fmt.Errorf("%w: connecting", engine.ErrNotConnected)},
		"probe failed":   fakeWorkloads{nodes: newFakeClient(t), probe: engine.Probe{Err: "no answer"}},
		"no connections": nil,
	} {
		s := mustObserve(t, fakeReader{Reader: newFakeClient(t, objects...), workloads: workloads})
		if s.Connection.Connected || clusterReachable(s).ok {
			t.Errorf("%s: the cluster counts as reachable: %+v", name, s.Connection)
		}
	}
}

// TestObserveBeforeInitialization checks that no Nodes are read, and that timeouts start with this process.
func TestObserveBeforeInitialization(t *testing.T) {
	objects := testObjects(false)
	for _, object := range objects {
		if demo, ok := object.(*clusterv1.Cluster); ok {
			demo.Status.Initialization.ControlPlaneInitialized = nil
		}
	}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, objects...), workloads: fakeWorkloads{
		err: errors.New("unexpected read"), probe: engine.Probe{Since: testTime.Add(-time.Minute)},
	}})
	if want := (Connection{ReachableSince: testTime.Add(-time.Minute)}); s.Connection != want || s.Nodes.Err != "" {
		t.Errorf("connection %+v, want %+v; Nodes error %q", s.Connection, want, s.Nodes.Err)
	}
}

func TestObserveRemediation(t *testing.T) {
	notFound := apierrors.NewNotFound(schema.GroupResource{Resource: "reboottemplates"}, "reboot")
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, testObjects(true)...), workloads: fakeWorkloads{err: engine.ErrNotConnected}, contract: notFound})
	if !s.Template.OK() || s.Template.Value != nil || !s.Requests.OK() || len(s.Requests.Value) != 0 {
		t.Errorf("not found: template %+v, requests %+v", s.Template, s.Requests)
	}
	s = mustObserve(t, fakeReader{Reader: newFakeClient(t, testObjects(true)...), workloads: fakeWorkloads{err: engine.ErrNotConnected}, contract: engine.ErrNoProvider})
	if s.Template.OK() || s.Requests.OK() {
		t.Errorf("no provider: template %+v, requests %+v", s.Template, s.Requests)
	}
	_, err := observe(t.Context(), fakeReader{Reader: newFakeClient(t, testObjects(true)...), workloads: fakeWorkloads{err: engine.ErrNotConnected}, contract: errors.New("broken")}, engine.Key{Namespace: "default", Name: "workers"})
	if err == nil {
		t.Error("an unexpected error is not returned")
	}
}
