// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

const (
	onlyStep           = "the user chooses InPlaceOnly"
	ifPossibleStep     = "the user chooses InPlaceIfPossible"
	replaceStep        = "the user chooses Replace"
	patchStep          = "the user sets the next patch version"
	minorStep          = "the user sets the next minor version"
	flagStep           = "the user changes a flag"
	fileStep           = "the user changes a file"
	commandStep        = "the user changes a command, which the built-in updater cannot"
	wrongFlagStep      = "the user sets a flag with which the kubelet fails, and corrects it"
	fatalFlagStep      = "the user sets a flag with which the rollback fails too, and corrects it"
	expiryStep         = "the certificates of the control plane expire soon"
	undoStep           = "the user undoes all changes"
	retryStep          = "the user retries failed updates"
	cordonStep         = "the user cordons a Node"
	unavailableStep    = "the user allows two unavailable workers"
	updaterStep        = "the user registers an updating extension"
	updaterHangsStep   = "the updating extension hangs"
	updaterGarbageStep = "the updating extension answers garbage"
	updaterHangsAtStep = "the updating extension will hang at a step of an update"
	updaterGoneStep    = "the updating extension disappears"
	kubeletFailsStep   = "the kubelet will not start after an update"
	kubeletHangsStep   = "the kubelet will hang until a late rollback"
	rollbackFailsStep  = "an update and its rollback will fail"
	noChangeStep       = "an update will report success and change nothing"
	slowRestartStep    = "an update will take longer than health checks wait"
	unitHangsStep      = "an update will take longer than its deadline"
	diskFullStep       = "the disks are full"
	silentStep         = "the nodes report no progress"
	killUpdatesStep    = "processes die at the writes of updates"
	killAtStep         = "the process will die at a step of an update"
	killUnitStep       = "the unit will be killed at a step of an update"
	rebootAtStep       = "the node will reboot at a step of its update"
	peerOffStep        = "another node will be off from a step of an update"
	dieAtStep          = "a worker will die at a step of its update"
	deleteAtStep       = "the user will delete a Machine at a step of its update"
	undoAtStep         = "the user will undo all changes at a step of an update"
	undoAtSecretStep   = "the process will die and the user undo all changes at the Secret of an update"
	pauseAtStep        = "the user will pause the Cluster at a step of an update"
	loseStatusesStep   = "all statuses will be lost at a step of an update"
)

// Values of Choice for the steps that change groups.
const (
	inControlPlane = iota
	inWorkers
	inBoth
)

// Values of Choice for the steps that wait for one of recordSteps.
const (
	whenPreparing = iota
	whenUpdating
	whenVerifying
)

var recordSteps = []inplace.Step{
	whenPreparing: inplace.Preparing, whenUpdating: inplace.Updating, whenVerifying: inplace.Verifying,
	inplace.Draining, inplace.HandingOver, inplace.RollingBack, inplace.Recording, inplace.CleaningUp,
}

// updateSteps have no weight, so the other kinds of runs never draw them.
var updateSteps = map[string]stepType{
	onlyStep: chooses(inplace.Only), ifPossibleStep: chooses(inplace.IfPossible), replaceStep: chooses(inplace.Replace),
	patchStep:     sets(func(s *settings) { s.version = max(s.version, patchVersion) }),
	minorStep:     sets(func(s *settings) { s.version = newVersion }),
	flagStep:      sets(func(s *settings) { s.flag += "a" }),
	fileStep:      sets(func(s *settings) { s.file += "a" }),
	commandStep:   sets(func(s *settings) { s.command += "a" }),
	undoStep:      sets(undoSettings),
	wrongFlagStep: setsAndCorrects("wrong"), fatalFlagStep: setsAndCorrects("fatal"),
	expiryStep: {do: func(sim *simulation, _ Step) { sim.updates.ageCertificates() }},
	retryStep:  {do: func(sim *simulation, _ Step) { sim.updates.retry() }},
	cordonStep: {do: func(sim *simulation, step Step) {
		if all := sim.cloud.runningInstances(func(i *instance) bool { return i.registered }); len(all) > 0 {
			sim.updates.cordon(all[step.Choice%len(all)])
		}
	}},
	unavailableStep: {do: func(sim *simulation, _ Step) {
		sim.setField(deploymentKind, workersName, int64(2), maxUnavailableField...)
	}},

	updaterStep:      {do: func(sim *simulation, _ Step) { sim.updates.extension.registered = true }},
	updaterHangsStep: switches(func(u *updates, on bool) { u.extension.hangs = on }),
	updaterGoneStep:  switches(func(u *updates, on bool) { u.extension.registered = !on }),
	updaterHangsAtStep: atRecordStep(7*time.Minute, func(sim *simulation, _ *updatedNode, step Step) {
		sim.during(step, func() { sim.updates.extension.hangs = true }, func() { sim.updates.extension.hangs = false })
	}),
	updaterGarbageStep: {maxDuration: 4 * time.Minute, do: func(sim *simulation, step Step) {
		e := &sim.updates.extension
		sim.during(step, func() { e.garbage = garbageResponses[step.Choice%len(garbageResponses)] }, func() { e.garbage = "" })
	}},

	kubeletFailsStep: failsWith(kubeletFails), rollbackFailsStep: failsWith(rollbackFails), noChangeStep: failsWith(changesNothing),
	slowRestartStep: failsWith(restartsSlowly), unitHangsStep: failsWith(unitHangs), kubeletHangsStep: failsWith(kubeletHangs),
	diskFullStep:    switches(func(u *updates, on bool) { u.diskFull = on }),
	silentStep:      switches(func(u *updates, on bool) { u.silent = on }),
	killUpdatesStep: switches(func(u *updates, on bool) { u.killing = on }),

	killAtStep:   atRecordStep(0, func(sim *simulation, _ *updatedNode, _ Step) { sim.updates.killProcesses() }),
	killUnitStep: atRecordStep(time.Minute, func(sim *simulation, n *updatedNode, step Step) { n.killedUntil = sim.now.Add(step.Duration) }),
	rebootAtStep: atRecordStep(7*time.Minute, func(sim *simulation, n *updatedNode, step Step) {
		sim.after(sim.randomDuration(0, 40*time.Millisecond), func() { n.reboot(step.Duration) })
	}),
	peerOffStep: atRecordStep(5*time.Minute, func(sim *simulation, n *updatedNode, step Step) {
		peers := sim.cloud.runningInstances(func(i *instance) bool { return i.registered && i.controlPlane == n.controlPlane && i != n.instance })
		if len(peers) > 0 {
			sim.updates.node(peers[0].name).reboot(step.Duration)
		}
	}),
	dieAtStep: atRecordStep(0, func(sim *simulation, n *updatedNode, _ Step) {
		if !n.controlPlane {
			n.terminated = true
			sim.workload.setRunning(n.instance, false)
		}
	}),
	deleteAtStep: atRecordStep(0, func(sim *simulation, n *updatedNode, _ Step) { sim.deleteIfExists(machineKind, n.name) }),
	undoAtStep:   atRecordStep(0, func(sim *simulation, _ *updatedNode, _ Step) { sets(undoSettings).do(sim, Step{Choice: inBoth}) }),
	undoAtSecretStep: {do: func(sim *simulation, _ Step) {
		sim.updates.onSecret = func() {
			sim.updates.killProcesses()
			sets(undoSettings).do(sim, Step{Choice: inBoth})
		}
	}},
	pauseAtStep: atRecordStep(7*time.Minute, func(sim *simulation, _ *updatedNode, step Step) {
		userActions["the user pauses the Cluster"].do(sim, step)
	}),
	loseStatusesStep: atRecordStep(0, func(sim *simulation, _ *updatedNode, _ Step) { sim.updates.loseStatuses() }),
}

func undoSettings(s *settings) { *s = settings{version: oldVersion} }

func inGroups(do func(*updates, *group)) stepType {
	return stepType{do: func(sim *simulation, step Step) {
		for index, g := range bothGroups {
			if choice := step.Choice % 3; choice == index || choice == inBoth {
				do(sim.updates, g)
			}
		}
	}}
}

func chooses(strategy inplace.Strategy) stepType {
	return inGroups(func(u *updates, g *group) { u.setStrategy(g, strategy) })
}

func sets(change func(*settings)) stepType {
	return inGroups(func(u *updates, g *group) { u.want(g, change) })
}

func setsAndCorrects(flag string) stepType {
	return stepType{maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		set := func(flag string) func() { return func() { sets(func(s *settings) { s.flag = flag }).do(sim, step) } }
		sim.during(step, set(flag), set("corrected"))
	}}
}

func switches(set func(u *updates, on bool)) stepType {
	return stepType{maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { set(sim.updates, true) }, func() { set(sim.updates, false) })
	}}
}

// failsWith applies a fault to one of the next three updates.
func failsWith(fault unitFault) stepType {
	return stepType{do: func(sim *simulation, step Step) {
		sim.updates.nextFaults = append(append(sim.updates.nextFaults, make([]unitFault, step.Choice%3)...), fault)
	}}
}

// atRecordStep delays a fault until an update reaches the step that Choice selects.
func atRecordStep(maxDuration time.Duration, fault func(*simulation, *updatedNode, Step)) stepType {
	return stepType{maxDuration: maxDuration, do: func(sim *simulation, step Step) {
		at := recordSteps[step.Choice%len(recordSteps)]
		sim.updates.onStep[at] = append(sim.updates.onStep[at], func(n *updatedNode) {
			sim.logf("* now: %s", step.Name)
			fault(sim, n, step)
		})
	}}
}

func (u *updates) killProcesses() {
	for _, p := range slices.Clone(u.sim.processes) {
		p.kill("")
	}
}

// loseStatuses is a restore of the management cluster from a backup without the statuses of our controllers.
func (u *updates) loseStatuses() {
	u.killProcesses()
	setKind := clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind)
	for _, kind := range []schema.GroupVersionKind{clusterKind, controlPlaneKind, deploymentKind, setKind, machineKind, kubeadmConfigKind} {
		for _, object := range slices.Clone(u.sim.store.All(kind.GroupKind())) {
			u.sim.store.MustModify(object, "status", func(content map[string]any) { delete(content, "status") })
		}
	}
}

// The steps that drawUpdateSteps chooses from. A repeated entry is more frequent.
var (
	changesInPlace = []string{patchStep, minorStep, minorStep, minorStep, flagStep, fileStep, wrongFlagStep, fatalFlagStep}

	actionsDuringUpdates = []string{
		onlyStep, ifPossibleStep, replaceStep, patchStep, minorStep, flagStep, commandStep, undoStep, undoStep, retryStep, cordonStep, unavailableStep,
		"the user scales the workers", "the user scales the control plane", "the user changes the template of the workers",
		"the user deletes a worker Machine", "the user deletes a control plane Machine",
	}
	faultsOfUpdates = []string{
		kubeletFailsStep, kubeletHangsStep, rollbackFailsStep, rollbackFailsStep, noChangeStep, slowRestartStep, unitHangsStep, diskFullStep, killUpdatesStep,
		killAtStep, killUnitStep, rebootAtStep, peerOffStep, dieAtStep, deleteAtStep, undoAtStep, pauseAtStep, loseStatusesStep, cordonStep,
	}
	faultsAroundUpdates = []string{
		"the process dies during a write and restarts", "another process takes over while the old leader still runs",
		"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
		"the cache of one kind is stale because its watch breaks", "requests time out, some after they were applied",
		"the workload cluster is unreachable", "watches of Nodes stall", "the disruption budget allows no eviction", "an instance of a worker dies",
	}
)

// drawUpdateSteps returns a strategy, a change, and actions and faults around its rollout.
func drawUpdateSteps(seed uint64) (initialCluster, []Step) {
	random := rand.New(rand.NewPCG(seed, 0x757064617465))
	steps := []Step{at(0, []string{onlyStep, ifPossibleStep}[random.IntN(2)], 0, inBoth)}
	draw := func(count, fromSecond, seconds int, names ...string) {
		for range count {
			name := names[random.IntN(len(names))]
			longest := stepTypes[name].maxDuration
			if _, own := updateSteps[name]; !own {
				longest = min(longest, longestFault)
			}
			lasts := time.Duration(float64(longest) * (0.1 + 0.9*random.Float64())).Truncate(time.Second)
			steps = append(steps, at(fromSecond+random.IntN(seconds), name, lasts, random.IntN(1000)))
		}
	}
	if random.IntN(4) == 0 {
		draw(1, 1, 1, updaterStep)
		draw(1, 10, 1, commandStep)
		draw(random.IntN(2), 5, 30, updaterHangsStep, updaterGarbageStep, updaterGoneStep)
	}
	draw(1, 10, 1, changesInPlace...)
	draw(random.IntN(4), 5, 60, actionsDuringUpdates...)
	draw(random.IntN(3), 1, 20, faultsOfUpdates...)
	draw(random.IntN(3), 5, 40, faultsAroundUpdates...)
	start := []initialCluster{large, small, small}[random.IntN(3)]
	if random.IntN(5) == 0 {
		draw(1, 2, 30, expiryStep)
	}
	if random.IntN(5) == 0 {
		draw(1, 2, 30, silentStep, undoAtSecretStep, updaterHangsAtStep)
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return start, steps
}
