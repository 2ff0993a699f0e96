// SPDX-License-Identifier: Apache-2.0

package core

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// NeighbourName is the name of a second Cluster, which only runs with moves have.
const NeighbourName = "neighbour"

// AddSide returns an empty management cluster with the same instances and workload cluster, and with the hooks and states so far.
func (sim *Simulation) AddSide() *Simulation {
	second := sim.Runner.NewSimulation(0)
	second.Timeline, second.Workload, second.Cloud.Instances = sim.Timeline, sim.Workload, sim.Cloud.Instances
	second.Hooks, second.states = sim.Hooks, sim.states
	second.OfClass, second.withPool = sim.OfClass, sim.withPool
	second.Invariants.instanceCount, second.Invariants.CleanupBlocked = sim.Invariants.instanceCount, sim.Invariants.CleanupBlocked
	second.Store = sim.Store.NewWithSameSchemas("second")
	for _, crd := range sim.Store.All(crdKind) {
		second.Store.Put(crd)
	}
	second.Store.OnChange = second.OnChange
	sim.Side, second.Side = "A", "B"
	sim.sides = []*Simulation{sim, second}
	second.sides = sim.sides
	return second
}

// Home returns the management cluster that is responsible for the workload cluster. The user works there.
func (sim *Simulation) Home() *Simulation { return sim.Workload.Sim }

// CheckResponsible checks a side before it acts on machines, the workload cluster or etcd.
func (sim *Simulation) CheckResponsible(action string) {
	if sim != sim.Home() {
		sim.ReportViolation(InvariantOneSideActs, "%s %s, but %s is responsible", sim.Side, action, sim.Home().Side)
	}
}

// clusterOfWrite returns the Cluster whose pause forbids a write of the running reconcile. There is none for a class and its revisions.
func (sim *Simulation) clusterOfWrite(object *unstructured.Unstructured) types.NamespacedName {
	switch key := sim.Actor.Key; {
	case sim.sides == nil:
	case sim.Actor.Kind == ClassKind.Kind:
		return client.ObjectKeyFromObject(object)
	case key.Namespace == FleetNamespace:
		return key
	case strings.HasPrefix(key.Name, NeighbourName):
		return types.NamespacedName{Namespace: Namespace, Name: NeighbourName}
	}
	return ClusterKey
}
