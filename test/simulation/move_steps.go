// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/move"
)

const (
	moveStep         = "the user moves the Cluster, or continues the last move"
	moveAllStep      = "the user moves all clusters, or continues the last move"
	moveOthersStep   = "the user moves the other clusters, or continues the last move"
	rollbackStep     = "the user rolls the last move back"
	killStep         = "the next command is killed"
	disconnectStep   = "the next command loses a connection"
	refuseStep       = "the target refuses objects of one kind"
	blockStep        = "the provider blocks moves"
	gitOpsStep       = "a GitOps tool keeps applying the manifests in the source"
	pauseStep        = "the user pauses the Cluster until the moves are over"
	neighbourStep    = "the user adds a Cluster with the same templates"
	staleClusterStep = "the cache of Clusters is stale"
	staleHostsStep   = "the cache of infrastructure machines is stale in the target"
	settledStep      = "the earlier changes of machines are complete"
	neighbourName    = "neighbour"
)

// moveSteps are the steps that only runs with two management clusters have.
var moveSteps = map[string]stepType{
	moveStep: {do: func(sim *simulation, _ Step) {
		sim.pair.typeMove(move.Selection{Namespace: namespace, Name: clusterName})
	}},
	moveAllStep: {do: func(sim *simulation, _ Step) { sim.pair.typeMove(move.Selection{}) }},
	moveOthersStep: {do: func(sim *simulation, _ Step) {
		others := move.Selection{Namespace: namespace, Name: neighbourName}
		if sim.ofClass {
			others = move.Selection{Namespace: fleetNamespace}
		}
		sim.pair.typeMove(others)
	}},
	rollbackStep:   {do: func(sim *simulation, _ Step) { sim.pair.typeRollback() }},
	killStep:       {do: func(sim *simulation, step Step) { sim.pair.nextFault = faultOf(step) }},
	disconnectStep: {maxDuration: time.Minute, do: func(sim *simulation, step Step) { sim.pair.nextFault = faultOf(step) }},
	refuseStep: {maxDuration: time.Minute, do: func(sim *simulation, step Step) {
		kinds := []string{machineKind.Kind, infraMachineKind.Kind, secretKind.Kind, clusterv1.MachineSetKind, templateKind.Kind, clusterKind.Kind}
		sim.during(step, func() { sim.pair.refusedKind = kinds[step.Choice%len(kinds)] }, func() { sim.pair.refusedKind = "" })
	}},
	blockStep: {maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		annotation := []string{"metadata", "annotations", clusterv1.BlockMoveAnnotation}
		if !sim.fenceRefusesChanges() { // a provider sets it before it sees the pause
			sim.during(step, func() { sim.setField(infraClusterKind, clusterName, "", annotation...) },
				func() { sim.removeField(infraClusterKind, clusterName, annotation...) })
		}
	}},
	gitOpsStep: {maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		sim.during(step, func() { sim.pair.gitOps = sim }, func() { sim.pair.gitOps = nil })
		for pause := time.Duration(0); pause < step.Duration; pause += 5 * time.Second {
			sim.after(pause, sim.pair.synchronize)
		}
	}},
	pauseStep: {do: func(sim *simulation, _ Step) {
		if !sim.fenceRefusesChanges() {
			sim.setField(clusterKind, clusterName, true, "spec", "paused")
			sim.pair.pausedByUser = true
		}
	}},
	staleClusterStep: {maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		for _, p := range sim.processes {
			p.stalledUntil[clusterKind.GroupKind()] = sim.now.Add(step.Duration)
		}
	}},
	staleHostsStep: {maxDuration: 3 * time.Minute, do: func(sim *simulation, step Step) {
		for _, p := range sim.pair.other(sim).processes {
			p.stalledUntil[infraMachineKind.GroupKind()] = sim.now.Add(step.Duration)
		}
	}},
	settledStep:   {do: func(sim *simulation, _ Step) { sim.pair.changing = 0 }},
	neighbourStep: {do: func(sim *simulation, _ Step) { sim.addNeighbour() }},
}

// synchronize is one round of the GitOps tool. It creates missing objects and ends the pause of the Cluster, as far as the fence
// allows. It changes no other field, because the user's changes are in its repository too.
func (p *pair) synchronize() {
	side := p.gitOps
	if side == nil || p.sim.interleaved > 0 {
		return
	}
	p.applyMissing(side, func(object *unstructured.Unstructured) bool {
		return object.GetKind() != clusterKind.Kind || !side.fenced[clusterKey]
	})
	if cluster := side.find(clusterKind, clusterName); cluster != nil && isPausedCluster(cluster) && !side.fenceRefusesChanges() && !p.pausedByUser {
		side.setField(clusterKind, clusterName, false, "spec", "paused")
	}
}

// addNeighbour adds a Cluster without machines, whose MachineDeployment uses the templates of the first Cluster.
func (sim *simulation) addNeighbour() {
	for _, object := range manifestObjects(initialCluster{}) {
		switch object.GetKind() {
		case clusterKind.Kind:
			unstructured.RemoveNestedField(object.Object, "spec", "infrastructureRef")
			unstructured.RemoveNestedField(object.Object, "spec", "controlPlaneRef")
		case deploymentKind.Kind:
			_ = unstructured.SetNestedField(object.Object, neighbourName, "spec", "clusterName")
			_ = unstructured.SetNestedField(object.Object, neighbourName, "spec", "template", "spec", "clusterName")
		default:
			continue
		}
		object.SetName(neighbourName)
		sim.recreate(object, "spec")
	}
}

// role is a set of machines.
type role int

const (
	workerRole role = 1 << iota
	controlPlaneRole
)

func roleOf(machine metav1.Object) role {
	if _, isControlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]; isControlPlane {
		return controlPlaneRole
	}
	return workerRole
}

// machineChange is a step of the other runs that starts a rollout, a scaling or a repair.
type machineChange struct {
	step    string
	changes role
	// start is the only initial cluster that the step fits; zero for all without a class.
	start initialCluster
}

var machineChanges = []machineChange{
	{step: "the user scales the workers", changes: workerRole},
	{step: "the user changes the template of the workers", changes: workerRole},
	{step: "the user deletes a worker Machine", changes: workerRole},
	{step: "an instance of a worker dies", changes: workerRole},
	{step: "the user scales the control plane", changes: controlPlaneRole},
	{step: "the user deletes a control plane Machine", changes: controlPlaneRole},
	{step: "an instance of the control plane dies", changes: controlPlaneRole, start: large},
	{step: "the user upgrades the control plane", changes: controlPlaneRole | workerRole},
	{step: "the user scales the pool", changes: workerRole, start: withPool},
	{step: "the user changes the image of the pool", changes: workerRole, start: withPool},
	{step: "the user upgrades the topology", changes: controlPlaneRole | workerRole, start: inFleet},
	{step: "the user changes a variable of the topology", changes: workerRole, start: inFleet},
}

// sideFaults hit the controllers of one side: the other one than the Cluster's if Choice is 500 or more.
var sideFaults = []string{
	"the process dies during a write and restarts", "the controllers are replaced by another version",
	"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
	"requests time out, some after they were applied", staleClusterStep,
}

// play runs a step on the side that it concerns.
func (p *pair) play(step Step) {
	side := p.sim.home()
	if slices.Contains(sideFaults, step.Name) && step.Choice >= 500 {
		side = p.other(side)
	}
	side.logf("* %s: %s", side.side, step.Name)
	if at := slices.IndexFunc(machineChanges, func(c machineChange) bool { return c.step == step.Name }); at >= 0 {
		if side.ofClass && side.fenceRefusesChanges() {
			return
		}
		p.changing |= machineChanges[at].changes
		// A move leaves templates behind that nothing uses.
		used := side.referencedNames()
		p.applyMissing(side, func(object *unstructured.Unstructured) bool {
			return object.GetKind() == templateKind.Kind && !used[object.GetName()]
		})
	}
	stepTypes[step.Name].do(side, step)
}

// drawMoveSteps draws up to three moves. Changes and faults begin shortly before them, because a move takes seconds.
func drawMoveSteps(seed uint64) (initialCluster, []Step) {
	random := rand.New(rand.NewPCG(seed, 0x6d6f7665))
	start := []initialCluster{small, small, large, large, withPool, inFleet}[random.IntN(6)]
	var drawn []Step
	add := func(at, spread time.Duration, names ...string) {
		name := names[random.IntN(len(names))]
		drawn = append(drawn, Step{
			At: at + time.Duration(random.Int64N(int64(spread))), Name: name, Choice: random.IntN(1000),
			Duration: time.Duration(float64(stepTypes[name].maxDuration) * random.Float64()),
		})
	}
	sometimes := func(percent int, at, spread time.Duration, names ...string) {
		if random.IntN(100) < percent {
			add(at, spread, names...)
		}
	}
	moves := []string{moveStep, moveStep, moveAllStep}
	if start.inFleet || random.IntN(3) == 0 {
		moves = append(moves, moveOthersStep, moveOthersStep)
		if !start.inFleet {
			add(0, time.Second, neighbourStep)
		}
	}
	var changes []string
	for _, c := range machineChanges {
		if c.start == start || c.start == (initialCluster{}) && !start.ofClass {
			changes = append(changes, c.step)
		}
	}
	const s = time.Second
	for i := range 1 + random.IntN(3) {
		at := time.Duration(1+3*i) * time.Minute
		sometimes(60, at-25*s, 28*s, changes...)
		sometimes(50, at-5*s, 12*s, sideFaults...)
		sometimes(30, at-5*s, 12*s, sideFaults...)
		sometimes(30, at-10*s, 8*s, gitOpsStep, gitOpsStep, pauseStep, blockStep)
		sometimes(15, at-s, 6*s, refuseStep)
		sometimes(70, at-s, s, killStep, killStep, disconnectStep)
		add(at, s, moves...)
		sometimes(30, at+30*s, s, killStep, disconnectStep)
		sometimes(70, at+31*s, 60*s, moveStep, rollbackStep)
	}
	slices.SortStableFunc(drawn, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return start, drawn
}
