// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
)

// mainKind has one cluster in the cloud, with the user actions and faults of package core.
var mainKind = &core.Kind{
	Name: "main", SeedsInCI: 300, Scenarios: scenarios, DrawRandom: drawMainSteps, Play: (*core.Simulation).Play,
	Regressions: []uint64{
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
	},
}

// stepPeriod is the time in which random steps begin.
const stepPeriod = 12 * time.Minute

// drawMainSteps returns the initial cluster and the steps of a seed.
func drawMainSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x776179))
	start := core.InitialCluster{ControlPlanes: 3, Workers: 2}
	switch random.IntN(10) {
	case 0, 1, 2:
		start = core.InitialCluster{ControlPlanes: 1, Workers: 2}
	case 3:
		start = core.InitialCluster{ControlPlanes: 1, Workers: 1, CreatedInRun: true}
	case 4:
		start = core.InitialCluster{ControlPlanes: 3, Workers: 1, CreatedInRun: true}
	}
	var drawn []core.Step
	for i := range 2 + random.IntN(6) {
		name := core.PickName(seed, uint64(i), core.StepTypes, func(t core.StepType) (uint64, int) { return t.DrawSeed, t.Weight })
		step := core.Step{At: time.Duration(random.Int64N(int64(stepPeriod))).Truncate(time.Second), Name: name, Choice: random.IntN(1000)}
		if lasts := core.StepTypes[name].MaxDuration; lasts > 0 {
			// Short durations are more likely than long ones.
			step.Duration = max(time.Duration(float64(lasts)*random.Float64()*random.Float64()), time.Second).Truncate(time.Second)
		}
		drawn = append(drawn, step)
	}
	if random.IntN(12) == 0 {
		ends := []string{
			"the user deletes the Cluster", "the user deletes the Cluster", "the user deletes the Cluster with --cascade=foreground",
			"the user deletes all manifests at once",
		}
		drawn = append(drawn, core.Step{At: stepPeriod + time.Duration(random.Int64N(int64(3*time.Minute))), Name: ends[random.IntN(4)]})
	}
	slices.SortFunc(drawn, func(a, b core.Step) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Name, b.Name)) })
	return start, drawn
}
