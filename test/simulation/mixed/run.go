// SPDX-License-Identifier: Apache-2.0

package mixed

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/moves"
	"github.com/slipway-project/slipway/test/simulation/restores"
	"github.com/slipway-project/slipway/test/simulation/updates"
)

// run is the additional state of a run in which all operations meet.
type run struct {
	// sim is the management cluster that has the Cluster.
	sim      *core.Simulation
	restores *restores.Run
	updates  *updates.Run
	user     advisedUser
	// moving is true while a move runs, whose fence refuses the user's changes.
	moving bool
	// hit is true once a fault has taken a control plane.
	hit bool
	// curableSince is zero unless only a correction that has not begun keeps the API down.
	curableSince time.Time
}

// cureTimeout covers the faults of a run that delay any controller.
const cureTimeout = 4 * updates.LongestFault

// play runs the steps. Then the user, who only follows slipway why, must reach a healthy cluster.
func play(sim *core.Simulation, _ uint64, start core.InitialCluster, steps []core.Step) {
	m := &run{sim: sim, user: advisedUser{tried: map[string]int{}}}
	sim.Attach(m)
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, addSnapshots)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, m.onChange)
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, m.unmetGoals)
	m.restores, m.updates = restores.Attach(sim), updates.Attach(sim)
	m.updates.Join(m.restores)
	var sides *moves.Pair
	if slices.ContainsFunc(steps, func(step core.Step) bool { return step.Name == moves.MoveStep }) {
		sides = moves.NewPair(sim, start)
		sides.AllowChanges()
	} else {
		sim.StartProcess()
	}
	end := sim.Now
	for _, step := range steps {
		sim.After(step.At, func() { m.play(step) })
		if over := sim.Now.Add(step.At + step.Duration); over.After(end) {
			end = over
		}
	}
	m.runUser()
	for sim.RunNext(end) {
		if sides != nil {
			m.moving = true
			sides.RunTyped()
			m.moving = false
		}
	}
	sim.RunUntil(end)
	m.user.watching = true
	m.sim.CheckConvergence(2 * core.ConvergenceTimeout)
	switch v := sim.Violation; {
	case v == nil || v.Invariant != core.InvariantConvergence:
	case m.user.toldOfLoss:
		sim.Violation = nil
	default:
		v.Invariant, v.Message = invariantAdviceWorks, "slipway why ends with: "+m.user.lastAnswer+"\n  "+v.Message
	}
}

func runOf(sim *core.Simulation) *run { return core.StateOf[run](sim) }

func (m *run) play(step core.Step) {
	if m.moving {
		m.sim.After(10*time.Second, func() { m.play(step) })
		return
	}
	m.sim.Logf("* %s", step.Name)
	m.hit = m.hit || slices.Contains(lossesOfMachines, step.Name) || step.Name == "the user deletes a control plane Machine"
	core.StepTypes[step.Name].Do(m.sim, step)
}

// onChange follows the Cluster to its management cluster.
func (m *run) onChange(_ *core.Simulation, _, after *unstructured.Unstructured) {
	home := m.sim.Home()
	home.RotationRequested = m.sim.RotationRequested
	m.sim, m.restores.Sim, m.updates.Sim = home, home, home
	if after != nil && after.GetKind() == core.ClusterKind.Kind && !m.hit {
		if status, message := core.Condition(after, clusterv1.EtcdQuorumLostCondition); status == "True" {
			home.ReportViolation(invariantAdviceWorks, "no machine is lost, but the Cluster reports: %s", message)
		}
	}
}

// checkCure checks that a corrected spec reaches a broken control plane, whatever else runs or waits.
func (m *run) checkCure() {
	sim, wanted := m.sim, m.updates.Wanted[updates.ControlPlaneGroup]
	curable := !sim.Workload.APIAvailable() && !core.IsPausedCluster(sim.Find(core.ClusterKind, core.ClusterName)) &&
		len(sim.Invariants.Machines(func(machine *clusterv1.Machine) bool {
			n := m.updates.Node(machine.Name)
			return n.Answers() && n.ControlPlane && n.Stopped && !n.Busy() && !m.restores.Host(n.ProviderID).Fenced && machine.DeletionTimestamp == nil &&
				n.Next.Fault() != updates.NoFault && wanted.Fault() == updates.NoFault && wanted.Version >= n.Version && wanted.Command == n.Settings.Command
		})) > 0
	switch {
	case !curable:
		m.curableSince = time.Time{}
	case m.curableSince.IsZero():
		m.curableSince = sim.Now
	case sim.Now.Sub(m.curableSince) > cureTimeout:
		sim.ReportViolation(invariantCureFirst, "the spec was corrected %s ago, and the API is still down%s", cureTimeout, sim.ConditionMessages())
	}
}

func (m *run) unmetGoals(cluster *unstructured.Unstructured) []string {
	if status, message := core.Condition(cluster, etcdv1.EtcdSnapshotCurrentCondition); status != "" && status != "True" {
		return []string{message}
	}
	if core.IsPausedCluster(cluster) {
		return []string{"the Cluster is paused"}
	}
	return nil
}
