// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Objects that were deleted with the policy Orphan and applied again adopt all their former dependents
// and replace no machine, whether the process runs in the meantime or not.
func TestOrphanedObjectsAreAdopted(t *testing.T) {
	r, _ := setUp(t, "main")
	kinds := []schema.GroupVersionKind{machineKind, infraMachineKind, kubeadmConfigKind, clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind), infraClusterKind}
	for _, what := range []string{
		"the user deletes the Cluster with --cascade=orphan and applies it again",
		"the user deletes the control plane with --cascade=orphan and applies it again",
		"the user deletes the workers with --cascade=orphan and applies them again",
	} {
		for _, down := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, process down %t", what, down), func(t *testing.T) {
				sim := r.prepare(1, large)
				sim.log = &strings.Builder{}
				objects := func() string {
					var all strings.Builder
					for _, kind := range kinds {
						for _, object := range sim.store.All(kind.GroupKind()) {
							fmt.Fprintln(&all, kindAndName(object), object.GetUID())
						}
					}
					return all.String()
				}
				before := objects()
				sim.startProcess()
				end := sim.scheduleSteps([]Step{at(10, what, time.Minute, 0)})
				if down {
					sim.runUntil(sim.now.Add(9 * time.Second))
					sim.processes[0].kill(" for a while")
				}
				sim.runUntil(end.Add(-time.Second))
				if during := objects(); during != before {
					t.Errorf("while the owner is gone, the objects are:\n%s\nwant:\n%s", during, before)
				}
				sim.checkConvergence(convergenceTimeout)
				if after := objects(); after != before || sim.violation != nil {
					t.Errorf("at the end, the objects are:\n%s\nwant:\n%s\n%v\n%s", after, before, sim.violation, sim.log)
				}
				if upToDate, _, _ := unstructured.NestedInt64(sim.find(deploymentKind, workersName).Object, "status", "upToDateReplicas"); upToDate != int64(large.workers) {
					t.Errorf("%d workers are up to date", upToDate)
				}
			})
		}
	}
}

// Each change of a field that a controller reads must trigger it, in settled clusters and in the middle
// of changes.
func TestReadersAreWoken(t *testing.T) {
	r, _ := setUp(t, "main")
	once := onceEach()
	for _, state := range []struct {
		name  string
		start initialCluster
		steps []Step
		at    time.Duration
	}{
		{name: "settled", start: small},
		{name: "creation, first seconds", start: initialCluster{controlPlanes: 1, workers: 1, createdInRun: true}, at: 3 * time.Second},
		{name: "creation", start: initialCluster{controlPlanes: 1, workers: 1, createdInRun: true}, at: 30 * time.Second},
		{name: "creation, later", start: initialCluster{controlPlanes: 1, workers: 1, createdInRun: true}, at: 75 * time.Second},
		{name: "rollout of workers", start: small, steps: []Step{at(1, "the user changes the template of the workers", 0, 1)}, at: 40 * time.Second},
		{name: "control plane upgrade", start: large, steps: []Step{at(1, "the user upgrades everything at once", 0, 0)}, at: 90 * time.Second},
		{name: "dead worker", start: small, steps: []Step{at(1, "an instance of a worker dies", 0, 0)}, at: 4 * time.Minute},
		{name: "terminating Machine", start: small, steps: []Step{at(1, "the disruption budget allows no eviction", 5*time.Minute, 0), at(2, "the user deletes a worker Machine", 0, 0)}, at: time.Minute},
		{name: "paused Cluster", start: small, steps: []Step{at(1, "the user pauses the Cluster", 5*time.Minute, 0)}, at: time.Minute},
		{name: "terminating Cluster", start: small, steps: []Step{at(1, "the user deletes the Cluster", 0, 0)}, at: 5 * time.Second},
		{name: "terminating Cluster, later", start: small, steps: []Step{at(1, "the user deletes the Cluster", 0, 0)}, at: 25 * time.Second},
		{name: "rollout of a pool", start: withPool, steps: []Step{at(1, "the user changes the image of the pool", 0, 1)}, at: 10 * time.Second},
	} {
		sim := r.prepare(1, state.start)
		if sim.violation != nil {
			t.Fatal(sim.violation)
		}
		if state.start.createdInRun {
			sim.applyManifests(state.start)
		}
		if state.at > 0 {
			sim.startProcess()
			sim.scheduleSteps(state.steps)
			sim.runUntil(sim.now.Add(state.at))
		}
		c, err := sim.newWakeupChecker(once)
		if err != nil {
			t.Fatal(err)
		}
		for _, unheard := range c.checkAll() {
			t.Errorf("%s: %s", state.name, unheard)
		}
	}
}

// onceEach selects the first of all equivalent changes.
func onceEach() func(trial) bool {
	tried := map[trial]bool{}
	return func(what trial) bool {
		first := !tried[what]
		tried[what] = true
		return first
	}
}
