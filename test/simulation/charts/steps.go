// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const (
	goodStep    = "the user applies a good version of the chart"
	brokenStep  = "the user applies a broken version of the chart"
	pauseStep   = "the user pauses the failed Cluster"
	unlabelStep = "the failed Cluster loses its label"
	deleteStep  = "the user deletes the failed Cluster"
	retryStep   = "the user deletes the object of the failed release"
)

var chartSteps = map[string]core.StepType{
	goodStep:   {Do: func(sim *core.Simulation, _ core.Step) { core.StateOf[run](sim).setVersion("") }},
	brokenStep: {Do: func(sim *core.Simulation, _ core.Step) { core.StateOf[run](sim).setVersion(broken) }},
	pauseStep: onFailed(func(r *run, cluster string, step core.Step) {
		r.patchFor(step.Duration, cluster, `{"spec":{"paused":true}}`, `{"spec":{"paused":false}}`)
	}),
	unlabelStep: onFailed(func(r *run, cluster string, step core.Step) {
		r.unselected[cluster] = true
		r.patchFor(step.Duration, cluster, `{"metadata":{"labels":{"app":null}}}`, `{"metadata":{"labels":{"app":"enabled"}}}`)
	}),
	deleteStep: onFailed(func(r *run, cluster string, _ core.Step) {
		r.must(client.IgnoreNotFound(r.sim.Store.Delete(context.Background(), named(cluster))))
	}),
	retryStep: onFailed(func(r *run, cluster string, _ core.Step) {
		for _, release := range slices.Clone(r.sim.Store.All(charts.ReleaseKind.GroupKind())) {
			if release.GetLabels()[clusterv1.ClusterNameLabel] == cluster {
				r.must(r.sim.Store.Delete(context.Background(), release.DeepCopy()))
			}
		}
	}),
}

func onFailed(do func(r *run, cluster string, step core.Step)) core.StepType {
	return core.StepType{MaxDuration: 2 * time.Minute, Do: func(sim *core.Simulation, step core.Step) {
		if r := core.StateOf[run](sim); r.reached[r.version] != "" {
			do(r, r.reached[r.version], step)
		}
	}}
}

func named(cluster string) client.Object {
	return &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: core.FleetNamespace, Name: cluster}}
}

func (r *run) patchFor(duration time.Duration, cluster, change, undo string) {
	patch := func(text string) {
		r.must(client.IgnoreNotFound(r.sim.Store.Patch(context.Background(), named(cluster), client.RawPatch(types.MergePatchType, []byte(text)))))
	}
	patch(change)
	r.sim.After(duration, func() { patch(undo) })
}

var faults = []string{
	"the process dies during a write and restarts", "the caches are stale because all watches break",
	"requests time out, some after they were applied", "the workload cluster is unreachable",
}

// drawSteps returns two broken versions, each with faults and with the user's reactions to its failure.
func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x636861727473))
	var steps []core.Step
	draw := func(count, fromSecond, seconds int, names ...string) {
		for range count {
			name := names[random.IntN(len(names))]
			lasts := time.Duration(float64(min(core.StepTypes[name].MaxDuration, 2*time.Minute)) * (0.1 + 0.9*random.Float64())).Truncate(time.Second)
			steps = append(steps, core.At(fromSecond+random.IntN(seconds), name, lasts, random.IntN(1000)))
		}
	}
	for _, start := range []int{30, 200} {
		draw(random.IntN(2), start, 30, goodStep)
		draw(1, start+30, 10, brokenStep)
		draw(random.IntN(3), start, 120, faults...)
		draw(1+random.IntN(2), start+45, 90, pauseStep, unlabelStep, deleteStep, retryStep)
	}
	slices.SortStableFunc(steps, func(a, b core.Step) int { return cmp.Compare(a.At, b.At) })
	return core.Small, steps
}
