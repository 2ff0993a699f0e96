// SPDX-License-Identifier: Apache-2.0

package moves

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const (
	MoveStep         = "the user moves the Cluster, or continues the last move"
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
)

// moveSteps are the steps that only runs with two management clusters have.
var moveSteps = map[string]core.StepType{
	MoveStep: {Do: func(sim *core.Simulation, _ core.Step) {
		pairOf(sim).typeMove(move.Selection{Namespace: core.Namespace, Name: core.ClusterName})
	}},
	moveAllStep: {Do: func(sim *core.Simulation, _ core.Step) { pairOf(sim).typeMove(move.Selection{}) }},
	moveOthersStep: {Do: func(sim *core.Simulation, _ core.Step) {
		others := move.Selection{Namespace: core.Namespace, Name: core.NeighbourName}
		if sim.OfClass {
			others = move.Selection{Namespace: core.FleetNamespace}
		}
		pairOf(sim).typeMove(others)
	}},
	rollbackStep:   {Do: func(sim *core.Simulation, _ core.Step) { pairOf(sim).typeRollback() }},
	killStep:       {Do: func(sim *core.Simulation, step core.Step) { pairOf(sim).nextFault = faultOf(step) }},
	disconnectStep: {MaxDuration: time.Minute, Do: func(sim *core.Simulation, step core.Step) { pairOf(sim).nextFault = faultOf(step) }},
	refuseStep: {MaxDuration: time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		kinds := []string{
			core.MachineKind.Kind, core.InfraMachineKind.Kind, core.SecretKind.Kind, clusterv1.MachineSetKind, core.TemplateKind.Kind, core.ClusterKind.Kind,
		}
		sim.During(step, func() { pairOf(sim).refusedKind = kinds[step.Choice%len(kinds)] }, func() { pairOf(sim).refusedKind = "" })
	}},
	blockStep: {MaxDuration: 3 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		annotation := []string{"metadata", "annotations", clusterv1.BlockMoveAnnotation}
		if !fenceRefusesChanges(sim) { // a provider sets it before it sees the pause
			sim.During(step, func() { sim.SetField(core.InfraClusterKind, core.ClusterName, "", annotation...) },
				func() { sim.RemoveField(core.InfraClusterKind, core.ClusterName, annotation...) })
		}
	}},
	gitOpsStep: {MaxDuration: 3 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		sim.During(step, func() { pairOf(sim).gitOps = sim }, func() { pairOf(sim).gitOps = nil })
		for pause := time.Duration(0); pause < step.Duration; pause += 5 * time.Second {
			sim.After(pause, pairOf(sim).synchronize)
		}
	}},
	pauseStep: {Do: func(sim *core.Simulation, _ core.Step) {
		if !fenceRefusesChanges(sim) {
			sim.SetField(core.ClusterKind, core.ClusterName, true, "spec", "paused")
			pairOf(sim).pausedByUser = true
		}
	}},
	staleClusterStep: {MaxDuration: 3 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		for _, p := range sim.Processes {
			p.StalledUntil[core.ClusterKind.GroupKind()] = sim.Now.Add(step.Duration)
		}
	}},
	staleHostsStep: {MaxDuration: 3 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		for _, p := range pairOf(sim).other(sim).Processes {
			p.StalledUntil[core.InfraMachineKind.GroupKind()] = sim.Now.Add(step.Duration)
		}
	}},
	settledStep:   {Do: func(sim *core.Simulation, _ core.Step) { pairOf(sim).changing = 0 }},
	neighbourStep: {Do: func(sim *core.Simulation, _ core.Step) { addNeighbour(sim) }},
}

// synchronize is one round of the GitOps tool. It creates missing objects and ends the pause of the Cluster, as far as the fence
// allows. It changes no other field, because the user's changes are in its repository too.
func (p *Pair) synchronize() {
	side := p.gitOps
	if side == nil || p.sim.Interleaved > 0 {
		return
	}
	p.applyMissing(side, func(object *unstructured.Unstructured) bool {
		return object.GetKind() != core.ClusterKind.Kind || !p.fenced[side][core.ClusterKey]
	})
	if cluster := side.Find(core.ClusterKind, core.ClusterName); cluster != nil && core.IsPausedCluster(cluster) && !fenceRefusesChanges(side) && !p.pausedByUser {
		side.SetField(core.ClusterKind, core.ClusterName, false, "spec", "paused")
	}
}

// addNeighbour adds a Cluster without machines, whose MachineDeployment uses the templates of the first Cluster.
func addNeighbour(sim *core.Simulation) {
	for _, object := range core.ManifestObjects(core.InitialCluster{}) {
		switch object.GetKind() {
		case core.ClusterKind.Kind:
			unstructured.RemoveNestedField(object.Object, "spec", "infrastructureRef")
			unstructured.RemoveNestedField(object.Object, "spec", "controlPlaneRef")
		case core.DeploymentKind.Kind:
			_ = unstructured.SetNestedField(object.Object, core.NeighbourName, "spec", "clusterName")
			_ = unstructured.SetNestedField(object.Object, core.NeighbourName, "spec", "template", "spec", "clusterName")
		default:
			continue
		}
		object.SetName(core.NeighbourName)
		sim.Recreate(object, "spec")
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
	start core.InitialCluster
}

var machineChanges = []machineChange{
	{step: "the user scales the workers", changes: workerRole},
	{step: "the user changes the template of the workers", changes: workerRole},
	{step: "the user deletes a worker Machine", changes: workerRole},
	{step: "an instance of a worker dies", changes: workerRole},
	{step: "the user scales the control plane", changes: controlPlaneRole},
	{step: "the user deletes a control plane Machine", changes: controlPlaneRole},
	{step: "an instance of the control plane dies", changes: controlPlaneRole, start: core.Large},
	{step: "the user upgrades the control plane", changes: controlPlaneRole | workerRole},
	{step: "the user scales the pool", changes: workerRole, start: core.WithPool},
	{step: "the user changes the image of the pool", changes: workerRole, start: core.WithPool},
	{step: "the user upgrades the topology", changes: controlPlaneRole | workerRole, start: core.InFleet},
	{step: "the user changes a variable of the topology", changes: workerRole, start: core.InFleet},
}

// sideFaults hit the controllers of one side: the other one than the Cluster's if Choice is 500 or more.
var sideFaults = []string{
	"the process dies during a write and restarts", "the controllers are replaced by another version",
	"the caches are stale because all watches break", "the cache of one kind is stale because its watch breaks",
	"requests time out, some after they were applied", staleClusterStep,
}

// play runs a step on the side that it concerns.
func (p *Pair) play(step core.Step) {
	side := p.sim.Home()
	if slices.Contains(sideFaults, step.Name) && step.Choice >= 500 {
		side = p.other(side)
	}
	side.Logf("* %s: %s", side.Side, step.Name)
	if at := slices.IndexFunc(machineChanges, func(c machineChange) bool { return c.step == step.Name }); at >= 0 {
		if side.OfClass && fenceRefusesChanges(side) {
			return
		}
		p.changing |= machineChanges[at].changes
		// A move leaves templates behind that nothing uses.
		used := referencedNames(side)
		p.applyMissing(side, func(object *unstructured.Unstructured) bool {
			return object.GetKind() == core.TemplateKind.Kind && !used[object.GetName()]
		})
	}
	core.StepTypes[step.Name].Do(side, step)
}

// drawSteps draws up to three moves. Changes and faults begin shortly before them, because a move takes seconds.
func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x6d6f7665))
	start := []core.InitialCluster{core.Small, core.Small, core.Large, core.Large, core.WithPool, core.InFleet}[random.IntN(6)]
	var drawn []core.Step
	add := func(at, spread time.Duration, names ...string) {
		name := names[random.IntN(len(names))]
		drawn = append(drawn, core.Step{
			At: at + time.Duration(random.Int64N(int64(spread))), Name: name, Choice: random.IntN(1000),
			Duration: time.Duration(float64(core.StepTypes[name].MaxDuration) * random.Float64()),
		})
	}
	sometimes := func(percent int, at, spread time.Duration, names ...string) {
		if random.IntN(100) < percent {
			add(at, spread, names...)
		}
	}
	moves := []string{MoveStep, MoveStep, moveAllStep}
	if start.InFleet || random.IntN(3) == 0 {
		moves = append(moves, moveOthersStep, moveOthersStep)
		if !start.InFleet {
			add(0, time.Second, neighbourStep)
		}
	}
	var changes []string
	for _, c := range machineChanges {
		if c.start == start || c.start == (core.InitialCluster{}) && !start.OfClass {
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
		sometimes(70, at+31*s, 60*s, MoveStep, rollbackStep)
	}
	slices.SortStableFunc(drawn, func(a, b core.Step) int { return cmp.Compare(a.At, b.At) })
	return start, drawn
}
