// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
)

func newReader(t *testing.T, objects ...client.Object) fakeReader {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clusterv1.AddToScheme, infrav1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return fakeReader{fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build()}
}

func keyNames(keys []engine.Key) []string {
	var found []string
	for _, key := range keys {
		found = append(found, key.Name)
	}
	slices.Sort(found)
	return found
}

// An event enqueues only the DockerMachines that it affects.
func TestDockerMachinesForEvent(t *testing.T) {
	machine := func(name, cluster, providerID string) *infrav1.DockerMachine {
		return &infrav1.DockerMachine{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, Labels: map[string]string{clusterv1.ClusterNameLabel: cluster}},
			Spec:       infrav1.DockerMachineSpec{ProviderID: providerID},
		}
	}
	reader := newReader(t, machine("cp", "demo", ""), machine("made", "demo", "docker:////made"), machine("new", "demo", ""), machine("elsewhere", "other", ""))
	demo, cp := engine.Key{Namespace: "default", Name: "demo"}, engine.Key{Namespace: "default", Name: "cp"}
	for _, test := range []struct {
		event containers.Event
		want  []string
	}{
		{containers.Event{Action: containers.ActionResync}, []string{"cp", "elsewhere", "made", "new"}},
		{containers.Event{Action: containers.ActionImage}, []string{"cp", "elsewhere", "new"}},
		{containers.Event{Action: containers.ActionStart, Cluster: demo, Role: containers.RoleLoadBalancer}, nil},
		{containers.Event{Action: containers.ActionPause, Cluster: demo, Machine: cp, Role: containers.RoleControlPlane}, []string{"cp"}},
		{containers.Event{Action: containers.ActionStart, Cluster: demo, Machine: cp, Role: containers.RoleControlPlane}, []string{"cp", "cp", "new"}},
	} {
		if got := keyNames(dockerMachinesForEvent(t.Context(), reader, test.event)); !slices.Equal(got, test.want) {
			t.Errorf("%+v enqueues %v, want %v", test.event, got, test.want)
		}
	}
}

// A control plane that gets its node enqueues machines of its cluster that wait for a successor.
func TestSuccessorEnqueuesWaitingMachines(t *testing.T) {
	deleted := metav1.NewTime(time.Unix(1, 0))
	machine := func(name, cluster string, going bool) *clusterv1.Machine {
		made := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, UID: types.UID(name), Labels: map[string]string{
			clusterv1.ClusterNameLabel: cluster, clusterv1.MachineControlPlaneLabel: ""}}}
		made.Spec.ClusterName, made.Spec.Version = cluster, "v1.37.1"
		made.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: infrav1.GroupVersion.Group, Kind: "DockerMachine", Name: name}
		if going {
			made.DeletionTimestamp, made.Finalizers = &deleted, []string{"x"}
		}
		return made
	}
	successor := machine("successor", "demo", false)
	reader := newReader(t, successor, machine("leaving", "demo", true), machine("staying", "demo", false), machine("elsewhere", "other", true))
	if got := keyNames(dockerMachinesForMachine(t.Context(), reader, conversion.Docker, successor)); !slices.Equal(got, []string{"successor"}) {
		t.Errorf("without a node it enqueues %v", got)
	}
	successor.Status.NodeRef.Name = "successor"
	if got := keyNames(dockerMachinesForMachine(t.Context(), reader, conversion.Docker, successor)); !slices.Equal(got, []string{"leaving", "successor"}) {
		t.Errorf("with a node it enqueues %v", got)
	}
}
