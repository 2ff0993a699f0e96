// SPDX-License-Identifier: Apache-2.0

package pools

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

// brokenImage is an image whose hosts never become available.
const brokenImage = "broken"

// model applies plans to a snapshot, and acts as the user and the other controllers.
type model struct {
	*testing.T
	Snapshot
	random *rand.Rand
}

func newModel(t *testing.T, seed uint64, replicas int32) *model {
	return &model{T: t, random: rand.New(rand.NewPCG(seed, 0)), Snapshot: Snapshot{
		Kinds: conversion.Dev, Cluster: &clusterv1.Cluster{}, Machines: map[string]*clusterv1.Machine{},
		Pool: &infrav1.DevMachinePool{
			ObjectMeta: metav1.ObjectMeta{Name: "pool", UID: "pool", Annotations: map[string]string{}, Finalizers: []string{infrav1.DevMachinePoolFinalizer}},
			Spec:       infrav1.DevMachinePoolSpec{Backend: infrav1.DevMachinePoolBackendSpec{Docker: &infrav1.DockerMachinePoolMachineSpec{}}},
		},
		MachinePool: &clusterv1.MachinePool{ObjectMeta: metav1.ObjectMeta{Name: "pool"}, Spec: clusterv1.MachinePoolSpec{
			Replicas: &replicas, FailureDomains: []string{"a"}, Template: clusterv1.MachineTemplateSpec{Spec: clusterv1.MachineSpec{
				Version: "v1.37.0", Bootstrap: clusterv1.Bootstrap{DataSecretName: new("data")}, InfrastructureRef: reference("DevMachinePool", "pool"),
			}},
		}},
	}}
}

func reference(kind, name string) clusterv1.ContractVersionedObjectReference {
	return clusterv1.ContractVersionedObjectReference{APIGroup: infrav1.GroupVersion.Group, Kind: kind, Name: name}
}

func (m *model) replicas() int { return int(*m.MachinePool.Spec.Replicas) }

func (m *model) available() int {
	return int(machines.Count(slices.Collect(maps.Values(m.Machines))).Available)
}

func (m *model) host(name string) *infrav1.DevMachine {
	return m.Hosts[slices.IndexFunc(m.Hosts, func(h *infrav1.DevMachine) bool { return h.Name == name })]
}

func (m *model) remove(name string) {
	delete(m.Machines, name)
	m.Hosts = slices.DeleteFunc(m.Hosts, func(h *infrav1.DevMachine) bool { return h.Name == name })
}

// reconcile applies a plan until a random crash, and checks the availability after each action.
func (m *model) reconcile() plan.Outcome {
	decided := Plan(m.Snapshot)
	if violations := plan.Validate(decided); len(violations) > 0 {
		m.Fatal(violations)
	}
	minimum := min(m.available(), m.replicas())
	for _, action := range decided.Actions {
		if m.random.IntN(8) == 0 {
			break
		}
		if m.apply(action); m.available() < minimum {
			m.Fatalf("%s leaves %d available machines, want %d", action, m.available(), minimum)
		}
	}
	return decided.Outcome
}

func (m *model) decode(fields map[string]any, into any) {
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(fields, into); err != nil {
		m.Fatal(err)
	}
}

func (m *model) apply(action plan.Action) {
	name := action.Target().Name
	switch action := action.(type) {
	case plan.Create:
		created := &infrav1.DevMachine{}
		m.decode(action.Object.Object, created)
		created.UID = types.UID(name)
		if m.Hosts = append(m.Hosts, created); len(m.Hosts) > m.replicas()+1 || m.host(name) != created {
			m.Fatalf("%s: the name is taken, or %d hosts are too many for %d replicas", action, len(m.Hosts), m.replicas())
		}
	case plan.Delete:
		switch {
		case action.Ref.Kind == "Machine":
			m.Machines[name].DeletionTimestamp = &metav1.Time{}
		case m.Machines[name] != nil:
			m.Fatalf("%s: the host is not drained", action)
		default:
			m.remove(name)
		}
	case plan.Patch:
		delete(m.host(name).Annotations, clusterv1.PoolMachineOutdatedAnnotation)
	case plan.Apply:
		switch action.Aspect {
		case "outdated":
			maps.Copy(m.host(name).Annotations, action.Object.GetAnnotations())
		case "ordinal":
			maps.Copy(m.Pool.Annotations, action.Object.GetAnnotations())
		default:
			applied := &infrav1.DevMachinePool{}
			m.decode(action.Object.Object, applied)
			m.Pool.Spec.ProviderIDList = applied.Spec.ProviderIDList
		}
	}
}

// advance moves some hosts to their next state.
func (m *model) advance() {
	for _, h := range slices.Clone(m.Hosts) {
		switch machine := m.Machines[h.Name]; {
		case m.random.IntN(2) == 0:
		case machine == nil:
			m.Machines[h.Name] = &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: h.Name, UID: h.UID}, Spec: clusterv1.MachineSpec{InfrastructureRef: reference("DevMachine", h.Name)}}
		case machine.DeletionTimestamp != nil:
			m.remove(h.Name)
		case h.Spec.Backend.Docker.CustomImage != brokenImage:
			h.Spec.ProviderID, machine.Status.NodeRef.Name = h.Name, h.Name
			machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.AvailableCondition, Status: metav1.ConditionTrue}}
		}
	}
}

// disturb sometimes changes the pool, deletes a Machine or drops all statuses.
func (m *model) disturb() {
	spec, choice := &m.MachinePool.Spec, m.random.IntN(3)
	switch m.random.IntN(50) {
	case 0, 1:
		spec.Replicas = new(m.random.Int32N(8))
	case 2:
		spec.Template.Spec.Version = fmt.Sprint("v1.37.", choice)
	case 3:
		spec.Template.Spec.Bootstrap.DataSecretName = new(fmt.Sprint("data", choice))
	case 4:
		spec.FailureDomains = []string{"a", "b", "c"}[choice:]
	case 5:
		m.Pool.Spec.Backend.Docker.CustomImage = []string{"", "other", brokenImage}[choice]
	case 6:
		if names := slices.Sorted(maps.Keys(m.Machines)); choice < len(names) {
			m.Machines[names[choice]].DeletionTimestamp = &metav1.Time{}
		}
	case 7:
		for _, machine := range m.Machines {
			machine.Status = clusterv1.MachineStatus{}
		}
	}
}

func (m *model) converge() {
	for step := 0; m.reconcile().Kind != plan.Converged || m.available() != m.replicas(); step++ {
		if m.advance(); step == 1000 {
			m.Fatalf("the pool does not converge: %s", m.reconcile())
		}
	}
	if len(m.Hosts) != m.replicas() || len(m.Pool.Spec.ProviderIDList) != m.replicas() {
		m.Fatalf("got %d hosts and the provider IDs %v, want %d", len(m.Hosts), m.Pool.Spec.ProviderIDList, m.replicas())
	}
}

// With random changes and crashes, a pool keeps its available machines, has at most one extra host, and reaches its spec.
func TestRandomChanges(t *testing.T) {
	for seed := range uint64(50) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newModel(t, seed, 3)
			for range 150 {
				m.disturb()
				m.reconcile()
				m.advance()
			}
			m.Pool.Spec.Backend.Docker.CustomImage = ""
			m.converge()
			spec := m.MachinePool.Spec
			for _, h := range m.Hosts {
				if h.Annotations[clusterv1.PoolMachineVersionAnnotation] != spec.Template.Spec.Version || h.Spec.Backend.Docker.CustomImage != "" ||
					h.Annotations[hosts.BootstrapSecretAnnotation] != *spec.Template.Spec.Bootstrap.DataSecretName ||
					!slices.Contains(spec.FailureDomains, h.Annotations[hosts.FailureDomainAnnotation]) || h.Annotations[clusterv1.PoolMachineOutdatedAnnotation] != "" {
					t.Errorf("host %s is outdated: %v, %+v", h.Name, h.Annotations, h.Spec.Backend.Docker)
				}
			}
		})
	}
}

// A mistyped number creates one batch of hosts until they get their Machines, and can be corrected.
func TestLargePoolGrowsInBatches(t *testing.T) {
	m := newModel(t, 1, clusterv1.MaxReplicas)
	for range 50 {
		m.reconcile()
	}
	if len(m.Hosts) != batchSize {
		t.Fatalf("got %d hosts without a Machine, want %d", len(m.Hosts), batchSize)
	}
	m.MachinePool.Spec.Replicas = new(int32(10))
	m.converge()
}
