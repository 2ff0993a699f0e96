// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// providerReader returns the same error for each provider object and connects to one workload cluster.
type providerReader struct {
	fakeReader
	err       error
	workloads engine.Workloads
}

func (a providerReader) Contract(context.Context, string, contract.Ref, string) (*contract.Object, error) {
	return nil, a.err
}

func (a providerReader) Workloads() engine.Workloads { return a.workloads }

type fakeWorkloads struct {
	engine.Workloads
	nodes client.Reader
}

func (c fakeWorkloads) Reader(context.Context, engine.Key) (client.Reader, error) {
	return c.nodes, nil
}
func (c fakeWorkloads) Probe(engine.Key) engine.Probe { return engine.Probe{Connected: true} }

func newScheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clusterv1.AddToScheme, corev1.AddToScheme} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	return known
}

// Only a missing kind, such as a misspelled one, proves that an object does not exist.
func TestObserveUnreadableObject(t *testing.T) {
	machine := &clusterv1.Machine{Spec: clusterv1.MachineSpec{InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: "g.io", Kind: "Dockermachine", Name: "m"}}}
	for name, test := range map[string]struct {
		err    error
		noKind bool
	}{
		"no kind":      {errors.Join(engine.ErrNoProvider, engine.ErrNoKind), true},
		"no contract":  {fmt.Errorf("%w: no label", engine.ErrNoProvider), false},
		"not listable": {fmt.Errorf("%w: objects", engine.ErrNotListed), false},
	} {
		t.Run(name, func(t *testing.T) {
			observed, err := observeObject(t.Context(), providerReader{err: test.err}, roleInfrastructure, machine, machine.Spec.InfrastructureRef)
			if err != nil || observed != (ReferencedObject{Err: test.err.Error(), NoKind: test.noKind}) {
				t.Errorf("observed %+v, error %v", observed, err)
			}
		})
	}
	if _, err := observeObject(t.Context(), providerReader{err: errors.New("timeout")}, roleInfrastructure, machine, machine.Spec.InfrastructureRef); err == nil {
		t.Error("an unexpected error was ignored")
	}
}

// Workers are drained unless the control plane is known to be deleted.
func TestObserveControlPlane(t *testing.T) {
	now := metav1.Now()
	machine := func(name string, controlPlane, deleting bool) *clusterv1.Machine {
		made := &clusterv1.Machine{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, UID: types.UID(name), Finalizers: []string{"x"}},
			Spec:       clusterv1.MachineSpec{ClusterName: "demo"},
		}
		if controlPlane {
			made.Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
		}
		if deleting {
			made.DeletionTimestamp = &now
		}
		return made
	}
	cluster := &clusterv1.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"},
		Spec:       clusterv1.ClusterSpec{ControlPlaneRef: clusterv1.ContractVersionedObjectReference{APIGroup: "g.io", Kind: "ControlPlane", Name: "cp"}},
	}
	notFound := apierrors.NewNotFound(schema.GroupResource{Resource: "controlplanes"}, "cp")
	worker := machine("worker", false, true)
	for name, test := range map[string]struct {
		err     error
		machine *clusterv1.Machine
		others  []client.Object
		drains  bool
	}{
		"no contract":                          {fmt.Errorf("%w: no label", engine.ErrNoProvider), worker, nil, true},
		"not listable":                         {fmt.Errorf("%w: objects", engine.ErrNotListed), worker, nil, true},
		"deleted, with its Machines":           {notFound, worker, nil, false},
		"no kind, and no Machines":             {errors.Join(engine.ErrNoProvider, engine.ErrNoKind), worker, nil, false},
		"deleted, Machines remain":             {notFound, worker, []client.Object{machine("a", true, false)}, true},
		"last Machine waits for its successor": {notFound, worker, []client.Object{machine("a", true, true)}, true},
		"the Machine itself is the last one":   {fmt.Errorf("%w: no label", engine.ErrNoProvider), machine("b", true, true), []client.Object{machine("a", true, true)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			reader := providerReader{fakeReader: fakeReader{Reader: fake.NewClientBuilder().WithScheme(newScheme(t)).WithObjects(append(test.others, test.machine)...).Build()}, err: test.err}
			observed, err := observeControlPlane(t.Context(), reader, test.machine, cluster)
			if err != nil {
				t.Fatal(err)
			}
			s := Snapshot{Machine: test.machine.DeepCopy(), Cluster: cluster, ControlPlane: observed}
			s.Machine.Status.NodeRef.Name = "node"
			if newState(s).needsNodeCleanup != test.drains {
				t.Errorf("needs node cleanup = %t, for %+v", !test.drains, observed)
			}
		})
	}
}

// A Machine may have a Node without knowing its provider ID: the infrastructure object was deleted too early,
// or a cloud's response was lost. The Node must be cleaned up anyway.
func TestObserveNodeByName(t *testing.T) {
	deletion := metav1.NewTime(time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC))
	made := metav1.NewTime(deletion.Add(-time.Hour))
	const noData = "no reference, and no bootstrap data"
	named := func(name string, age time.Duration) *corev1.Node {
		return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, UID: "node-uid", CreationTimestamp: metav1.NewTime(made.Add(-age))}}
	}
	node := func(machine string) *corev1.Node {
		made := named("a", 0)
		if machine != "" {
			made.Annotations = map[string]string{clusterv1.MachineAnnotation: machine}
		}
		return made
	}
	for name, test := range map[string]struct {
		node     *corev1.Node
		ref      string
		deleting *metav1.Time
		want     types.UID
	}{
		"own Node":                        {node("workers-a"), "a", &deletion, "node-uid"},
		"without annotation":              {node(""), "a", &deletion, "node-uid"},
		"another Machine's":               {node("workers-b"), "a", &deletion, ""},
		"gone":                            {nil, "a", &deletion, ""},
		"Machine not being deleted":       {node("workers-a"), "a", nil, ""},
		"unknown, and younger":            {named("workers-a", -time.Minute), "", &deletion, "node-uid"},
		"unknown, and older":              {named("workers-a", time.Minute), "", &deletion, ""},
		"unknown, and missing":            {named("a", -time.Minute), "", &deletion, ""},
		"unknown, without bootstrap data": {named("workers-a", -time.Minute), noData, &deletion, ""},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := fake.NewClientBuilder().WithScheme(newScheme(t))
			if test.node != nil {
				nodes = nodes.WithObjects(test.node)
			}
			snapshot := Snapshot{
				Cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}},
				Machine: &clusterv1.Machine{
					ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "workers-a", CreationTimestamp: made, DeletionTimestamp: test.deleting},
					Status:     clusterv1.MachineStatus{NodeRef: clusterv1.MachineNodeReference{Name: test.ref}},
				},
			}
			if test.ref == noData {
				snapshot.Machine.Status.NodeRef.Name = ""
			} else {
				snapshot.Machine.Spec.Bootstrap.DataSecretName = new("data")
			}
			observeNode(t.Context(), providerReader{workloads: fakeWorkloads{nodes: nodes.Build()}}, &snapshot)
			var got types.UID
			if snapshot.Node.Value != nil {
				got = snapshot.Node.Value.UID
			}
			if got != test.want || !snapshot.Node.OK() {
				t.Errorf("Node = %q (%s), want %q", got, snapshot.Node.Err, test.want)
			}
		})
	}
}
