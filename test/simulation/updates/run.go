// SPDX-License-Identifier: Apache-2.0

package updates

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/machineupdate"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/restores"
)

// Run is the additional state of a run with updates in place. It is also the machineupdate.Nodes of all processes.
type Run struct {
	Sim       *core.Simulation
	nodes     map[*core.Instance]*Node
	extension updatingExtension
	// restores is nil unless etcd may be restored in the run.
	restores *restores.Run
	// Wanted are the user's settings for each group.
	Wanted map[*Group]Settings
	// expiries are the ends of the certificates on nodes, if a step or an update has changed them.
	expiries map[string]time.Time
	// cordoned has the names of the Nodes that the user has cordoned.
	cordoned map[string]bool
	// onSecret is a fault that waits for the Secret of an update.
	onSecret func()
	// nextFaults are for the next units that start, and onStep has the faults that wait for a step of a Machine.
	nextFaults []UnitFault
	onStep     map[inplace.Step][]func(*Node)
	// killing kills processes at the writes and operations of updates.
	diskFull, killing bool
	// silent is true while the nodes work, and report no progress.
	silent bool
	// dataMinor is the highest minor version that all members of etcd have run. No earlier one can read their data.
	dataMinor int
}

// Group is the owner of Machines in which the user changes them.
type Group struct {
	Kind         schema.GroupVersionKind
	Name         string
	versionField []string
}

var (
	ControlPlaneGroup = &Group{core.ControlPlaneKind, core.ControlPlaneName, []string{"spec", "version"}}
	WorkerGroup       = &Group{core.DeploymentKind, core.WorkersName, []string{"spec", "template", "spec", "version"}}
	BothGroups        = []*Group{ControlPlaneGroup, WorkerGroup}
)

func GroupOf(machine metav1.Object) *Group {
	if _, controlPlane := machine.GetLabels()[clusterv1.MachineControlPlaneLabel]; controlPlane {
		return ControlPlaneGroup
	}
	return WorkerGroup
}

// Attach adds the units on the nodes and the controller of updates to a simulation.
func Attach(sim *core.Simulation) *Run {
	u := &Run{
		Sim: sim, nodes: map[*core.Instance]*Node{}, cordoned: map[string]bool{}, onStep: map[inplace.Step][]func(*Node){},
		Wanted: map[*Group]Settings{ControlPlaneGroup: {Version: core.OldVersion}, WorkerGroup: {Version: core.OldVersion}}, expiries: map[string]time.Time{},
	}
	u.extension.updates = u
	sim.Attach(u)
	sim.Hooks.CertificateExpiry = func(node string) time.Time { return u.expiries[node] }
	sim.Hooks.Controllers = append(sim.Hooks.Controllers, func(list []forecast.Controller, next bool) []forecast.Controller {
		return slices.Insert(list, 0, core.Adapt(next, machineupdate.Controller(u)))
	})
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, u.connect)
	sim.Hooks.KillsActor = append(sim.Hooks.KillsActor, u.killsActor)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, u.onChange)
	sim.Hooks.OnWorkloadWrite = append(sim.Hooks.OnWorkloadWrite, u.checkCordon)
	sim.Hooks.OnVersion = append(sim.Hooks.OnVersion, u.checkDataVersion)
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, u.unmetGoals)
	return u
}

func runOf(sim *core.Simulation) *Run { return core.StateOf[Run](sim) }

func play(sim *core.Simulation, seed uint64, _ core.InitialCluster, steps []core.Step) {
	Attach(sim).Play(seed, steps)
}

// Play runs the steps, after which the cluster must converge with a user who follows its conditions.
func (u *Run) Play(seed uint64, steps []core.Step) {
	sim := u.Sim
	sim.StartProcess()
	end := sim.ScheduleSteps(steps)
	if seed%4 == 2 { // it is slow
		sim.CheckWakeups(seed, end)
	}
	sim.RunUntil(end)
	sim.After(2*time.Minute, u.followConditions)
	sim.CheckConvergence(2 * core.ConvergenceTimeout) // each fault may use up the deadline of a step
}

func (u *Run) killsActor() bool {
	return u.killing && u.Sim.Actor.Controller == "machineupdate" && u.Sim.Chance(0.2)
}

// onChange is called after each change in the management cluster.
func (u *Run) onChange(side *core.Simulation, before, after *unstructured.Unstructured) {
	if side != side.Home() {
		return
	}
	if u.onSecret != nil && before == nil && core.IsTargetSecret(after) {
		u.Sim.After(0, u.onSecret)
		u.onSecret = nil
	}
	if after == nil || after.GetKind() != core.MachineKind.Kind {
		return
	}
	u.checkKept(before, after)
	if before == nil {
		return
	}
	u.checkHealthCheck(before, after)
	last, record, n := inplace.RecordOf(before), inplace.RecordOf(after), u.Node(after.GetName())
	if last.Step == record.Step || n == nil {
		return
	}
	u.Sim.Logf("the update of %s is at step %s: %s", n.Name, cmp.Or(record.Step, "Done"), cmp.Or(record.Problem, record.Fields, last.Fields))
	if record.Active() && !last.Active() && record.RevertedBy == 0 {
		u.checkBegin(n, before, record)
		u.checkRenewal(n, record)
	}
	if last.Cancelable() && last.Step != inplace.Draining && (record.Step == inplace.Draining || record.Step == inplace.Updating) {
		u.checkBudget(n, before)
	}
	n.renewed = n.renewed || record.Renew && record.Step == inplace.Recording
	if !record.OutOfService() {
		u.checkRecorded(n)
	}
	for _, fault := range u.onStep[record.Step] {
		u.Sim.After(0, func() { fault(n) })
	}
	delete(u.onStep, record.Step)
}

func (u *Run) unmetGoals(*unstructured.Unstructured) (problems []string) {
	unless := func(met bool, object *unstructured.Unstructured, problem string) {
		if !met {
			problems = append(problems, core.KindAndName(object)+" "+problem)
		}
	}
	store, workload := u.Sim.Store, u.Sim.Workload.Store
	for _, machine := range store.All(core.MachineKind.GroupKind()) {
		n := u.Node(machine.GetName())
		upToDate, _ := core.Condition(machine, clusterv1.UpToDateCondition)
		unless(inplace.RecordOf(machine).Step == "", machine, "has a record")
		unless(n != nil && n.Settings == u.Wanted[GroupOf(machine)], machine, "does not run the settings of the user")
		unless(upToDate == "True", machine, "is not UpToDate")
		unless(u.hasLastingCertificates(machine.GetName(), machine.GetAnnotations()), machine, "has certificates that expire soon")
	}
	for _, set := range store.All(clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind).GroupKind()) {
		unless(set.GetAnnotations()[inplace.RolloutAnnotation] == "", set, "has a record")
	}
	for _, secret := range store.All(core.SecretKind.GroupKind()) {
		unless(!core.IsTargetSecret(secret), secret, "remains")
	}
	for _, node := range workload.All(core.NodeKind.GroupKind()) {
		unless(core.IsCordoned(node) == u.cordoned[node.GetName()] && node.GetAnnotations()[inplace.CordonAnnotation] == "", node, "keeps the cordon of an update")
	}
	proxy := workload.Find(schema.GroupKind{Group: "apps", Kind: "DaemonSet"}, types.NamespacedName{Namespace: "kube-system", Name: "kube-proxy"})
	for _, object := range []*unstructured.Unstructured{proxy, u.kubeadmConfig()} {
		unless(core.Mentions(object.Object, u.Wanted[ControlPlaneGroup].Version), object, "has another version")
	}
	return problems
}

func (u *Run) kubeadmConfig() *unstructured.Unstructured {
	return u.Sim.Workload.Store.Find(core.ConfigMapKind.GroupKind(), types.NamespacedName{Namespace: "kube-system", Name: "kubeadm-config"})
}
