// SPDX-License-Identifier: Apache-2.0

package starts

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/simulation/core"
	"github.com/slipway-project/slipway/test/simulation/moves"
)

const (
	// others take about a minute to start.
	others = 70
	// longestWait is counted from the end of the last step.
	longestWait = 10 * time.Minute
)

// burst has the other new clusters of the namespace, which exist only in the queue of each process and are ahead of the cluster of the run.
type burst struct {
	sim     *core.Simulation
	waiting []string
	// began is true from the first key or Machine.
	began bool
}

func play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	b := &burst{sim: sim, began: !start.CreatedInRun}
	for i := range others {
		b.waiting = append(b.waiting, fmt.Sprint("other-", i))
	}
	sim.Attach(b)
	sim.Hooks.StartLimit = 1
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, b.enqueue)
	sim.Hooks.OnChange = append(sim.Hooks.OnChange, b.checkWrite)
	var end time.Duration
	for _, step := range steps {
		end = max(end, step.At+step.Duration)
	}
	sim.After(end+longestWait, b.checkStarted)
	if !slices.ContainsFunc(steps, func(step core.Step) bool { return step.Name == moves.MoveStep }) {
		sim.Play(seed, start, steps)
		return
	}
	sim.ApplyManifests(start)
	sim.After(0, func() { core.StateOf[moves.Pair](sim).AllowChanges() })
	moves.Kind.Play(sim, seed, start, steps)
}

// enqueue leaves the target of a move without a burst.
func (b *burst) enqueue(p *core.Process, _ map[string]engine.Operator) []forecast.Controller {
	if p.Sim != b.sim {
		return nil
	}
	for _, name := range slices.Clone(b.waiting) {
		other := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: core.Namespace, Name: name}}
		started := func() { b.waiting = slices.DeleteFunc(b.waiting, func(each string) bool { return each == name }) }
		if p.Starts.Ask(other, "burst", client.ObjectKeyFromObject(other), started) {
			started()
		}
	}
	return nil
}

func (b *burst) checkWrite(side *core.Simulation, before, after *unstructured.Unstructured) {
	if b.began || before != nil || side.Actor.Process == nil {
		return
	}
	isKey := after.GetKind() == core.SecretKind.Kind && side.Actor.Kind == core.ControlPlaneKind.Kind
	if !isKey && after.GetKind() != core.MachineKind.Kind {
		return
	}
	b.began = true
	side.Logf("the cluster starts")
	if side == b.sim && len(b.waiting) > 0 {
		side.ReportViolation(invariantKeepsTurn, "%s creates %s before %d other clusters", side.Actor, core.KindAndName(after), len(b.waiting))
	}
}

func (b *burst) checkStarted() {
	if len(b.waiting) > 0 || !b.began && !b.sim.Home().ClusterDeleted {
		b.sim.ReportViolation(invariantStarts, "%d other clusters still wait; the cluster of the run has started: %t", len(b.waiting), b.began)
	}
}

func protect(sim *core.Simulation, _ core.Step) {
	sim.SetField(core.ClusterKind, core.ClusterName, "true", "metadata", "annotations", clusterv1.DeletionProtectionAnnotation)
}

// inspect checks the objects of a cluster that must still wait, and the reports of commands on them.
func (b *burst) inspect() {
	sim := b.sim
	report := func(format string, arguments ...any) { sim.ReportViolation(invariantOrdinary, format, arguments...) }
	var all []*unstructured.Unstructured
	for _, kind := range sim.Store.Kinds() {
		all = append(all, sim.Store.All(kind)...)
	}
	tree, err := clustertree.New(all, core.ClusterName)
	if err != nil || b.began || tree.Infrastructure == nil || tree.ControlPlane == nil || len(tree.MachineDeployments) == 0 {
		report("it has started (%t), or lacks a part (%v)", b.began, err)
		return
	}
	if !slices.Contains(tree.Cluster.Finalizers, clusterv1.ClusterFinalizer) {
		report("it has no finalizer")
	}
	for _, part := range []metav1.Object{tree.Infrastructure, tree.ControlPlane} {
		if len(part.GetOwnerReferences()) == 0 || protection.Protected(part) != protection.Protected(tree.Cluster) {
			report("%s has no owner, or another protection than its Cluster", part.GetName())
		}
	}
	if _, message := core.Condition(sim.Find(core.ClusterKind, core.ClusterName), clusterv1.AvailableCondition); !strings.Contains(message, starts.Message) {
		report("its condition Available says %q", message)
	}
	for _, object := range []clustertree.Object{
		clustertree.OfCluster(tree.Cluster), clustertree.Of(tree.ControlPlane), clustertree.OfMachineDeployment(tree.MachineDeployments[0]),
	} {
		if why := (remedy.Advisor{Tree: tree}).Explain(object); !why.InProgress(sim.Now) || !strings.Contains(why.RootCause, starts.Message) {
			report("why %s says %q, and that this needs action: %t", object, why.RootCause, why.NeedsAction)
		}
	}
	if step := creation.Steps(tree)[1]; step.Detail != starts.Message {
		report("a command that waits for it shows %+v", step)
	}
}

// addWorker requires the Machine long before the burst ends.
func (b *burst) addWorker() {
	sim := b.sim
	before := len(sim.Store.All(core.MachineKind.GroupKind()))
	sim.SetField(core.DeploymentKind, core.WorkersName, int64(core.Small.Workers+1), "spec", "replicas")
	sim.After(10*time.Second, func() {
		if count := len(sim.Store.All(core.MachineKind.GroupKind())); count == before || len(b.waiting) == 0 {
			sim.ReportViolation(invariantRunningIsFree, "%d Machines are new, and %d clusters wait", count-before, len(b.waiting))
		}
	})
}
