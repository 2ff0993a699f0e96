// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

const (
	volumeStep     = "the user creates a volume"
	allVolumesStep = "the user creates a volume on each machine"
	lateVolumeStep = "the user will create a volume on the next deleted Machine"
	discardStep    = "the user discards the volumes of a Machine"
)

// volumeSteps have no weight, so the other kinds of runs never draw them.
var volumeSteps = map[string]stepType{
	volumeStep: {do: func(sim *simulation, step Step) {
		if all := sim.cloud.runningInstances(func(i *instance) bool { return i.registered }); len(all) > 0 {
			sim.disks.provision(all[step.Choice%len(all)])
		}
	}},
	allVolumesStep: inGroups(func(u *updates, g *group) {
		for _, i := range u.sim.cloud.runningInstances(func(i *instance) bool { return i.controlPlane == (g == controlPlaneGroup) }) {
			u.sim.disks.provision(i)
		}
	}),
	lateVolumeStep: {do: func(sim *simulation, _ Step) { sim.disks.atDeletion = true }},
	discardStep: {do: func(sim *simulation, step Step) {
		if all := sim.disks.data; len(all) > 0 {
			sim.disks.consent(all[step.Choice%len(all)].machine)
		}
	}},
}

var volumeScenarios = map[string]scenario{
	"an upgrade meets volumes": {drawSeed: 0x5d1c7e0b93a4f281, start: small, steps: []Step{
		at(5, allVolumesStep, 0, inBoth), at(10, minorStep, 0, inBoth),
	}},
	"a half-done rollout ends in place": {drawSeed: 0x8b27f4c1d06e593a, start: small, steps: []Step{
		at(5, allVolumesStep, 0, inWorkers), at(10, fileStep, 0, inWorkers), at(20, discardStep, 0, 0),
	}},
	"a half-done rollout is undone": {drawSeed: 0x21e9a6d85f3b70c4, start: small, steps: []Step{
		at(5, allVolumesStep, 0, inWorkers), at(10, fileStep, 0, inWorkers), at(20, discardStep, 0, 0), at(200, undoStep, 0, inWorkers),
	}},
	"a volume follows the consent and the deletion": {drawSeed: 0xc6403b9e7a15d8f2, start: small, steps: []Step{
		at(5, allVolumesStep, 0, inControlPlane), at(6, lateVolumeStep, 0, 0), at(7, discardStep, 0, 0), at(10, fileStep, 0, inControlPlane),
	}},
	"a volume appears during a rollout of the control plane": {drawSeed: 0x0e6b52d7c8a1f943, start: small, steps: []Step{
		at(10, minorStep, 0, inControlPlane), at(11, allVolumesStep, 0, inControlPlane),
	}},
	"a worker with a volume dies": {drawSeed: 0x7fa2850c4e9db316, start: small, steps: []Step{
		at(5, allVolumesStep, 0, inWorkers), at(10, "an instance of a worker dies", 0, 0),
	}},
	"an update of a worker with a volume fails": {drawSeed: 0x93d58e21b7c04a6f, start: small, steps: []Step{
		at(0, ifPossibleStep, 0, inBoth), at(5, allVolumesStep, 0, inWorkers), at(6, rollbackFailsStep, 0, 0), at(10, fileStep, 0, inWorkers),
	}},
	"an update of a control plane with a volume fails": {drawSeed: 0x4a7c19f3e2608bd5, start: large, steps: []Step{
		at(0, ifPossibleStep, 0, inBoth), at(5, allVolumesStep, 0, inControlPlane), at(6, rollbackFailsStep, 0, 0), at(10, flagStep, 0, inControlPlane),
	}},
}

// drawVolumeSteps adds volumes and consent to the steps of a run with updates. Most runs begin with the strategy Replace.
func drawVolumeSteps(seed uint64) (initialCluster, []Step) {
	random := rand.New(rand.NewPCG(seed, 0x766f6c756d65))
	start, steps := drawUpdateSteps(seed)
	if random.IntN(4) > 0 {
		steps = steps[1:]
	}
	names := []string{volumeStep, allVolumesStep, volumeStep, lateVolumeStep, discardStep, discardStep, "the user scales the workers"}
	steps = append(steps, at(3+random.IntN(12), names[random.IntN(2)], 0, random.IntN(1000)))
	for range random.IntN(5) {
		steps = append(steps, at(5+random.IntN(90), names[random.IntN(len(names))], 0, random.IntN(1000)))
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return start, steps
}
