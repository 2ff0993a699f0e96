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
	"github.com/slipway-project/slipway/test/simulation/core"
)

// Objects that were deleted with the policy Orphan and applied again adopt all their former dependents
// and replace no machine, whether the process runs in the meantime or not.
func TestOrphanedObjectsAreAdopted(t *testing.T) {
	r, _ := setUp(t, "main")
	kinds := []schema.GroupVersionKind{
		core.MachineKind, core.InfraMachineKind, core.KubeadmConfigKind, clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind), core.InfraClusterKind,
	}
	for _, what := range []string{
		"the user deletes the Cluster with --cascade=orphan and applies it again",
		"the user deletes the control plane with --cascade=orphan and applies it again",
		"the user deletes the workers with --cascade=orphan and applies them again",
	} {
		for _, down := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, process down %t", what, down), func(t *testing.T) {
				sim := r.Prepare(1, core.Large)
				sim.Log = &strings.Builder{}
				objects := func() string {
					var all strings.Builder
					for _, kind := range kinds {
						for _, object := range sim.Store.All(kind.GroupKind()) {
							fmt.Fprintln(&all, core.KindAndName(object), object.GetUID())
						}
					}
					return all.String()
				}
				before := objects()
				sim.StartProcess()
				end := sim.ScheduleSteps([]core.Step{core.At(10, what, time.Minute, 0)})
				if down {
					sim.RunUntil(sim.Now.Add(9 * time.Second))
					sim.Processes[0].Kill(" for a while")
				}
				sim.RunUntil(end.Add(-time.Second))
				if during := objects(); during != before {
					t.Errorf("while the owner is gone, the objects are:\n%s\nwant:\n%s", during, before)
				}
				sim.CheckConvergence(core.ConvergenceTimeout)
				if after := objects(); after != before || sim.Violation != nil {
					t.Errorf("at the end, the objects are:\n%s\nwant:\n%s\n%v\n%s", after, before, sim.Violation, sim.Log)
				}
				upToDate, _, _ := unstructured.NestedInt64(sim.Find(core.DeploymentKind, core.WorkersName).Object, "status", "upToDateReplicas")
				if upToDate != int64(core.Large.Workers) {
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
	once := core.OnceEach()
	for _, state := range []struct {
		name  string
		start core.InitialCluster
		steps []core.Step
		at    time.Duration
	}{
		{name: "settled", start: core.Small},
		{name: "creation, first seconds", start: core.InitialCluster{ControlPlanes: 1, Workers: 1, CreatedInRun: true}, at: 3 * time.Second},
		{name: "creation", start: core.InitialCluster{ControlPlanes: 1, Workers: 1, CreatedInRun: true}, at: 30 * time.Second},
		{name: "creation, later", start: core.InitialCluster{ControlPlanes: 1, Workers: 1, CreatedInRun: true}, at: 75 * time.Second},
		{name: "rollout of workers", start: core.Small, steps: []core.Step{core.At(1, "the user changes the template of the workers", 0, 1)}, at: 40 * time.Second},
		{name: "control plane upgrade", start: core.Large, steps: []core.Step{core.At(1, "the user upgrades everything at once", 0, 0)}, at: 90 * time.Second},
		{name: "dead worker", start: core.Small, steps: []core.Step{core.At(1, "an instance of a worker dies", 0, 0)}, at: 4 * time.Minute},
		{
			name: "terminating Machine", start: core.Small,
			steps: []core.Step{core.At(1, "the disruption budget allows no eviction", 5*time.Minute, 0), core.At(2, "the user deletes a worker Machine", 0, 0)},
			at:    time.Minute,
		},
		{name: "paused Cluster", start: core.Small, steps: []core.Step{core.At(1, "the user pauses the Cluster", 5*time.Minute, 0)}, at: time.Minute},
		{name: "terminating Cluster", start: core.Small, steps: []core.Step{core.At(1, "the user deletes the Cluster", 0, 0)}, at: 5 * time.Second},
		{name: "terminating Cluster, later", start: core.Small, steps: []core.Step{core.At(1, "the user deletes the Cluster", 0, 0)}, at: 25 * time.Second},
		{name: "rollout of a pool", start: core.WithPool, steps: []core.Step{core.At(1, "the user changes the image of the pool", 0, 1)}, at: 10 * time.Second},
	} {
		sim := r.Prepare(1, state.start)
		if sim.Violation != nil {
			t.Fatal(sim.Violation)
		}
		if state.start.CreatedInRun {
			sim.ApplyManifests(state.start)
		}
		if state.at > 0 {
			sim.StartProcess()
			sim.ScheduleSteps(state.steps)
			sim.RunUntil(sim.Now.Add(state.at))
		}
		c, err := sim.NewWakeupChecker(once)
		if err != nil {
			t.Fatal(err)
		}
		for _, unheard := range c.CheckAll() {
			t.Errorf("%s: %s", state.name, unheard)
		}
	}
}
