// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/simulate"
)

// sharedRunner is used by all tests, because its settled clusters are expensive to create.
var sharedRunner *Runner

func testRunner(t *testing.T) *Runner {
	t.Helper()
	if sharedRunner == nil {
		runner, err := NewShippedRunner(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		sharedRunner = runner
	}
	sharedRunner.ctx = t.Context()
	return sharedRunner
}

// seedCount is the number of seeds in each go test; .ci/run runs 300, and make sim a thousand.
const seedCount = 8

func TestSeeds(t *testing.T) {
	r := testRunner(t)
	seeds := []uint64{
		65,   // an invariant blamed a leader for reverting writes of another one
		437,  // a former leader kept writing about deleted Machines
		438,  // a KubeadmConfig that waited for its Machine missed the return of its Secret
		463,  // two leaders replaced one Machine, because the next name was recorded before both saw the new Machine
		624,  // a KubeadmConfig whose host had read its data depended on the owner of the Secret
		719,  // a KubeadmConfig that waited for a connection missed a change of the authority
		777,  // a Node that could not be read once was never read again
		1476, // a delayed request deleted a MachineSet that was in use again
		2694, // a deleted Machine whose cloud never responded left its Node
		3107, // new Machines without a host counted as possibly available
		3513, // a new Machine was created before the surplus ones were gone
		5253, // a control plane of one got a third Machine while a failed one still existed
		6527, // two members joined at once, because the timeout of one started long before its turn
	}
	for seed := uint64(1); seed <= seedCount; seed++ {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		result, err := r.Run(seed, false)
		if err != nil {
			t.Fatal(err)
		}
		if result.Violation != nil {
			t.Errorf("run make sim SEED=%d for the log:\n%s", seed, result)
		}
	}
}

// The same seed must give the same log, also after other runs.
func TestRunsAreDeterministic(t *testing.T) {
	r := testRunner(t)
	var logs [2]string
	for i := range logs {
		for _, seed := range []uint64{3, 4} {
			result, err := r.Run(seed, true)
			if err != nil {
				t.Fatal(err)
			}
			logs[i] += result.String()
		}
	}
	if diff := cmp.Diff(logs[0], logs[1]); diff != "" {
		t.Errorf("two runs of one seed differ:\n%s", diff)
	}
	if !strings.Contains(logs[0], "p1: starts") {
		t.Errorf("the log is missing:\n%s", logs[0])
	}
}

// Scenarios that broke clusters before must pass.
func TestScenarios(t *testing.T) {
	for name, scenario := range scenarios {
		t.Run(name, func(t *testing.T) {
			for _, d := range scenario.steps {
				if _, exists := stepTypes[d.Name]; !exists {
					t.Fatalf("unknown step %q", d.Name)
				}
			}
			result, err := testRunner(t).run(1, scenario.start, scenario.steps, false)
			if err != nil {
				t.Fatal(err)
			}
			if result.Violation != nil {
				failed, _ := testRunner(t).run(1, scenario.start, scenario.steps, true)
				t.Error(failed)
			}
		})
	}
}

// A faulty controller is detected, and shrinking finds the single step that triggers the fault.
func TestDefectIsFound(t *testing.T) {
	defective := func(next bool) []simulate.Controller {
		c := machineset.Controller()
		planned := c.Plan
		c.Invariants = nil
		// creates each Machine twice
		c.Plan = func(s machineset.Snapshot) (decided plan.Plan[clusterv1.MachineSetStatus]) {
			decided = planned(s)
			for _, action := range decided.Actions {
				if create, ok := action.(plan.Create); ok && create.Object.GetKind() == machineKind.Kind {
					twin := &unstructured.Unstructured{Object: create.Object.DeepCopy().Object}
					twin.SetName(create.Object.GetName() + "-twin")
					decided.Actions = append(decided.Actions, plan.Create{Object: twin, Reason: "by mistake"})
					break
				}
			}
			return decided
		}
		controllers := shippedControllers(next)
		controllers[3] = adapt(next, c)
		return controllers
	}
	r := testRunner(t)
	correct := r.options.Controllers
	defer func() { r.options.Controllers = correct }()
	start := initialCluster{controlPlanes: 1, workers: 2}
	if _, err := r.prepare(1, start); err != nil { // with correct controllers
		t.Fatal(err)
	}
	r.options.Controllers = defective
	found, err := r.run(1, start, []Step{
		{At: time.Second, Name: "the clock jumps"}, {At: 5 * time.Second, Name: "the user scales the workers", Choice: 3}, {At: time.Minute, Name: "the cloud is slow", Duration: time.Second},
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	if found.Violation == nil || found.Violation.Invariant != invariantMaxMachines {
		t.Fatalf("a MachineSet controller that creates Machines twice is not detected:\n%s", found)
	}
	shrunk, err := r.shrink(found, start)
	if err != nil {
		t.Fatal(err)
	}
	if len(shrunk.Steps) != 1 || !strings.Contains(shrunk.Log, "INVARIANT VIOLATED") {
		t.Errorf("want one step:\n%s", shrunk)
	}
}
