// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const chartName, fleetSize = "app", 5

// run is the additional state of a run with a chart. Its maps are by the names of Clusters.
type run struct {
	sim      *core.Simulation
	releases map[string]helm.Release
	versions map[string]string
	// unselected have lost their label at some time.
	unselected map[string]bool
	// reached has the first Cluster of each broken version.
	reached map[string]string
	version string
	edits   int
}

func play(sim *core.Simulation, _ uint64, _ core.InitialCluster, steps []core.Step) {
	r := &run{sim: sim, releases: map[string]helm.Release{}, versions: map[string]string{}, unselected: map[string]bool{}, reached: map[string]string{}}
	sim.Attach(r)
	sim.Hooks.OnStart = append(sim.Hooks.OnStart, r.controllers)
	sim.Hooks.UnmetGoals = append(sim.Hooks.UnmetGoals, r.unmetGoals)
	for i := range fleetSize {
		name := fmt.Sprint("hosted-", i)
		r.apply(core.ClusterKind, name, "user", "", "metadata: {labels: {app: enabled}}, spec: {paused: false}")
		r.apply(core.ClusterKind, name, "provider", "status", `status: {initialization: {controlPlaneInitialized: true},
  conditions: [{type: Available, status: "True", reason: Available, message: "", lastTransitionTime: "2020-01-01T00:00:00Z"}]}`)
		r.must(sim.Store.Create(context.Background(), credentials.KubeconfigSecret(core.FleetNamespace, name, []byte("kubeconfig of "+name))))
	}
	sim.After(2*time.Second, func() { r.setVersion("") })
	sim.StartProcess()
	sim.RunUntil(sim.ScheduleSteps(steps).Add(2 * time.Minute))
	r.setVersion("")
	sim.CheckConvergence(core.ConvergenceTimeout)
}

func (r *run) must(err error) {
	if err != nil {
		r.sim.ReportViolation(core.InvariantSimulator, "%v", err)
	}
}

func (r *run) apply(kind schema.GroupVersionKind, name, manager, subresource, fields string) {
	object := &unstructured.Unstructured{}
	r.must(yaml.Unmarshal([]byte("{"+fields+"}"), &object.Object))
	object.SetGroupVersionKind(kind)
	object.SetNamespace(core.FleetNamespace)
	object.SetName(name)
	_, err := r.sim.Store.ApplyObject(object, manager, true, subresource)
	r.must(err)
}

func (r *run) setVersion(suffix string) {
	r.edits++
	r.version = fmt.Sprintf("%d.0.0%s", r.edits, suffix)
	r.apply(charts.ChartKind, chartName, "user", "", `metadata: {annotations: {slipway.dev/max-changing-clusters: "1"}},
spec: {clusterSelector: {matchLabels: {app: enabled}}, repoURL: "https://charts.example.com", chartName: app, version: `+r.version+"}")
}

func (r *run) unmetGoals(*unstructured.Unstructured) (problems []string) {
	for _, cluster := range r.sim.Store.All(core.ClusterKind.GroupKind()) {
		if name := cluster.GetName(); cluster.GetNamespace() == core.FleetNamespace && r.versions[name] != r.version {
			problems = append(problems, fmt.Sprintf("Cluster %s has version %q of the chart", name, r.versions[name]))
		}
	}
	for _, chart := range r.sim.Store.All(charts.ChartKind.GroupKind()) {
		if ready := core.ConditionFields(chart, clusterv1.ReadyCondition); ready["status"] != "True" {
			problems = append(problems, fmt.Sprint("the chart reports ", ready))
		}
	}
	return problems
}
