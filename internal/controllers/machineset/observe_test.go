// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// fakeProviders returns a fixed result for each kind, and counts the reads.
type fakeProviders struct {
	engine.Reader
	results map[string]error
	reads   map[string]int
}

func (a fakeProviders) Contract(_ context.Context, _ string, ref contract.Ref, _ string) (*contract.Object, error) {
	a.reads[ref.Kind]++
	if err := a.results[ref.Kind]; err != nil {
		return nil, err
	}
	return &contract.Object{}, nil
}

// TestObserveObjects checks that a kind that cannot be listed is no error, and is read only once.
func TestObserveObjects(t *testing.T) {
	yes := true
	set := &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{Name: "workers", UID: "set-uid"}}
	machine := func(name string) *clusterv1.Machine {
		ref := func(kind string) clusterv1.ContractVersionedObjectReference {
			return clusterv1.ContractVersionedObjectReference{APIGroup: "g.io", Kind: kind, Name: name}
		}
		return &clusterv1.Machine{
			ObjectMeta: metav1.ObjectMeta{Name: name, OwnerReferences: []metav1.OwnerReference{{UID: "set-uid", Controller: &yes}}},
			Spec:       clusterv1.MachineSpec{InfrastructureRef: ref("Host"), Bootstrap: clusterv1.Bootstrap{ConfigRef: ref("Config")}},
		}
	}
	provisioned := machine("c")
	provisioned.Status.Initialization.InfrastructureProvisioned = &yes
	machines := []*clusterv1.Machine{machine("a"), machine("b"), provisioned}
	bootstrapped := machine("d")
	bootstrapped.Status.Initialization.BootstrapDataSecretCreated = &yes
	bootstrapped.Spec.InfrastructureRef.Kind = "Served"
	hosted := machine("e")
	hosted.Status.Initialization.BootstrapDataSecretCreated = &yes
	hosted.Spec.InfrastructureRef.Kind, hosted.Spec.ProviderID = "Gone", "host:///e"
	machines = append(machines, bootstrapped, hosted)
	notFound := apierrors.NewNotFound(schema.GroupResource{Resource: "configs"}, "a")
	notListed := fmt.Errorf("%w: objects of kind Host.g.io", engine.ErrNotListed)
	reader := fakeProviders{results: map[string]error{"Config": notFound, "Host": notListed, "Gone": notFound}, reads: map[string]int{}}
	missing, objects, err := observeObjects(t.Context(), reader, set, machines)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]MissingObjects{
		"a": {Bootstrap: true, Err: notListed.Error()}, "b": {Bootstrap: true, Err: notListed.Error()}, "c": {Bootstrap: true},
	}
	if diff := cmp.Diff(want, missing); diff != "" {
		t.Errorf("missing (-want +got):\n%s", diff)
	}
	if len(objects) != 1 || objects["d"].Infrastructure == nil || objects["d"].Bootstrap != nil {
		t.Errorf("objects %v", objects)
	}
	if diff := cmp.Diff(map[string]int{"Config": 5, "Host": 1, "Served": 1, "Gone": 1}, reader.reads); diff != "" {
		t.Errorf("reads (-want +got):\n%s", diff)
	}
	reader.results["Host"] = errors.New("timeout")
	if _, _, err := observeObjects(t.Context(), reader, set, machines); err == nil {
		t.Error("no error for an unexpected result")
	}
}

// TestControlPlaneVersion checks that only Machines of a control plane count, with or without a controller.
func TestControlPlaneVersion(t *testing.T) {
	yes := true
	for _, test := range []struct {
		name, controller string
		controlPlane     bool
		want             string
	}{
		{name: "of a control plane", controller: "KubeadmControlPlane", controlPlane: true, want: "v1.36.3"},
		{name: "orphaned", controlPlane: true, want: "v1.36.3"},
		{name: "worker", controller: "MachineSet"},
		{name: "worker with the label of control planes", controller: "MachineSet", controlPlane: true},
	} {
		machine := &clusterv1.Machine{Spec: clusterv1.MachineSpec{ClusterName: "demo", Version: "v1.36.3"}}
		if test.controlPlane {
			machine.Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
		}
		if test.controller != "" {
			machine.OwnerReferences = []metav1.OwnerReference{{Kind: test.controller, Name: "owner", Controller: &yes}}
		}
		if version := machines.ControlPlaneVersion(machine); version != test.want {
			t.Errorf("%s: version %q, want %q", test.name, version, test.want)
		}
	}
}
