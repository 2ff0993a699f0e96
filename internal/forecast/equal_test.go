// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/controllers/machine"
	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
)

type forecaster func(context.Context, ForecastOptions) (Forecast, error)

func compareForecasts(t testing.TB, full, short Forecast) {
	t.Helper()
	unversioned := cmp.Transformer("content", func(object *unstructured.Unstructured) map[string]any { return withoutVersion(object).Object })
	if diff := cmp.Diff(full, short, cmp.AllowUnexported(ClassForecast{}, ClusterEffect{}), unversioned); diff != "" {
		t.Errorf("the forecasts differ (-full +short):\n%s", diff)
	}
}

// compareWithFullRun returns the forecast, and the number of objects that the short run has spared a controller.
func compareWithFullRun[Snapshot, Status any](t *testing.T, options ForecastOptions, run forecaster, c engine.Controller[Snapshot, Status]) (Forecast, int) {
	t.Helper()
	observed, observe := map[bool]map[engine.Key]bool{true: {}, false: {}}, c.Observe
	c.Observe = func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
		observed[options.inFull][key] = true
		return observe(ctx, reader, key)
	}
	for i, controller := range options.Controllers {
		options.Controllers[i] = func(stepperOptions engine.StepperOptions) *engine.Stepper {
			if stepper := controller(stepperOptions); stepper.Name() != c.Name {
				return stepper
			}
			return engine.NewStepper(stepperOptions, c)
		}
	}
	short, err := run(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	options.inFull = true
	full, err := run(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	compareForecasts(t, full, short)
	return short, len(observed[true]) - len(observed[false])
}

func TestEqualMachinesMatchFullRun(t *testing.T) {
	const core = "{apiVersion: cluster.x-k8s.io/v1beta2, metadata: {namespace: default, name: demo-workers}, "
	workers := func(spec string) string { return core + "kind: MachineDeployment, spec: {replicas: 13, " + spec + "}}" }
	check := func(spec string) string {
		return core + "kind: MachineHealthCheck, spec: {clusterName: demo, selector: {matchLabels: {cluster.x-k8s.io/deployment-name: demo-workers}}, " + spec + "}}"
	}
	source := demoSimulator(t)
	last := runForecast(t, source, nil, workers("")).Hosts[11].Machine.Name
	for name, c := range map[string]struct {
		texts   []string
		details bool
		spared  int
	}{
		"new workers":  {texts: []string{workers("")}, spared: 10},
		"health check": {texts: []string{workers("template: {spec: {minReadySeconds: 30}}"), check("")}, spared: 10},
		"rollout":      {texts: []string{workers("template: {spec: {failureDomain: fd5}}")}, spared: 11},
		"details":      {texts: []string{workers("")}, details: true},
		"taken name":   {texts: []string{workers(""), "{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: " + last + "}}"}},
		"obstacle": {texts: []string{workers(""), `{apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: KubeadmConfigTemplate,
			metadata: {namespace: default, name: demo-workers}, spec: {template: {spec: {files: [{path: /a, contentFrom: {secret: {name: a, key: a}}}]}}}}`}},
	} {
		t.Run(name, func(t *testing.T) {
			options := forecastOptions(t, source, workloadConnections{source}, c.texts...)
			options.Controllers, options.Details = append(options.Controllers, newController(machinehealthcheck.Controller())), c.details
			if forecast, spared := compareWithFullRun(t, options, RunForecast, machine.Controller()); spared != c.spared {
				t.Errorf("%d Machines were copied, want %d:\n%s", spared, c.spared, forecast.Text())
			}
		})
	}
	t.Run("new cluster", func(t *testing.T) {
		empty := memoryFleet(t, 0)
		options := forecastOptions(t, empty, nil, fmt.Sprintf(memoryCluster, 0, 12))
		options.Controllers = empty.options.Controllers
		if _, spared := compareWithFullRun(t, options, RunForecast, machine.Controller()); spared != 10 {
			t.Errorf("%d Machines were copied, want 10", spared)
		}
	})
}

func TestUnequalMachineEndsShortRun(t *testing.T) {
	for _, position := range []int{0, 1, 11} {
		s := demoSimulator(t)
		s.equal = equalMachines{enabled: true, members: map[engine.Key]*member{}}
		s.forceApply(t, fmt.Sprintf(scaleWorkers, 13))
		if err := s.round(t.Context()); err != nil || len(s.equal.batches) != 1 {
			t.Fatalf("got %d batches (%v), want one", len(s.equal.batches), err)
		}
		m := s.equal.batches[0].members[position]
		if !slices.ContainsFunc(s.Report(false).Pending, func(p PendingObject) bool { return m.has(p.Object) }) {
			t.Errorf("a partial report does not have member %d as pending", position)
		}
		s.Store.MustModify(m.states[0], "", set("a", "metadata", "labels", "team"))
		if err := s.Run(t.Context()); !errors.Is(err, errUnequal) {
			t.Errorf("got %v after a change of member %d", err, position)
		}
	}
}

const memoryCluster = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: fleet-%03d}, spec: {topology: {
  classRef: {name: memory}, version: v1.37.3, controlPlane: {replicas: 1}, workers: {machineDeployments: [{name: a, class: worker, replicas: %d}]}}}}`

// memoryFleet has equal Clusters of the example class. Groups of them are created apart, which is faster.
func memoryFleet(t testing.TB, count int) *Simulator {
	t.Helper()
	const group = 10
	options := Options{Controllers: append(shippedControllers(), newController(clusterclass.Controller()), newController(clustertopology.Controller()))}
	fleet := newSimulatorWith(t, options)
	for first := 0; first < max(count, 1); first += group {
		s := newSimulatorWith(t, options)
		for _, object := range readManifests(t, "../../examples/class/memory.yaml") {
			if object.SetNamespace("default"); object.GetKind() == "ClusterClass" {
				topology.Annotate(object, waves.MaxChangingAnnotation, "10")
			}
			if err := s.Apply(object, "kubectl", false); err != nil {
				t.Fatal(err)
			}
		}
		for i := first; i < min(first+group, count); i++ {
			s.Store.AcceptDryRun(fakeManagementCluster{s}.dryRun(t, fmt.Sprintf(memoryCluster, i, 3)).After)
		}
		s.run(t)
		copyObjects(fleet.Store, s.Store)
		fleet.now = s.now
	}
	return fleet
}

func (s *Simulator) classChange(t testing.TB, change func(map[string]any)) ForecastOptions {
	options := forecastOptions(t, s, nil)
	options.Controllers, options.DryRuns = slices.Clone(s.options.Controllers), []DryRunResult{s.dryRunOf(classGroupKind, change)}
	return options
}

func forecastMemoryClass(ctx context.Context, options ForecastOptions) (Forecast, error) {
	forecast, err := ForecastClasses(ctx, options, []client.ObjectKey{{Namespace: "default", Name: "memory"}})
	return Forecast{Classes: &forecast}, err
}

const (
	controlPlanePatch = "controlplane KubeadmControlPlaneTemplate controlPlane:true kubeadmConfigSpec/preKubeadmCommands"
	workersPatch      = "bootstrap KubeadmConfigTemplate machineDeploymentClass:{names:[worker]} preKubeadmCommands"
	endpointPatch     = "infrastructure DevClusterTemplate infrastructureCluster:true controlPlaneEndpoint"
)

// addPatch sets a field by a template. The target has a group, a kind, a selector and a path.
func addPatch(target, template string) func(map[string]any) {
	parts := strings.Fields(target)
	text := fmt.Sprintf(`{name: added, definitions: [{selector: {apiVersion: %s.cluster.x-k8s.io/v1beta2, kind: %s, matchResources: {%s}},
  jsonPatches: [{op: add, path: /spec/template/spec/%s, valueFrom: {template: %q}}]}]}`,
		parts[0], parts[1], strings.ReplaceAll(parts[2], ":", ": "), parts[3], template)
	return func(class map[string]any) {
		var patch any
		if err := yaml.Unmarshal([]byte(text), &patch); err != nil {
			panic(err)
		}
		spec := mapAt(class, "spec")
		spec["patches"] = append(spec["patches"].([]any), patch)
	}
}

func TestEqualClustersMatchFullRun(t *testing.T) {
	// Three are equal. One has another variable, one an edited control plane, and one fewer workers than it should.
	s := memoryFleet(t, 6)
	s.Store.MustModify(s.Store.All(clusterGroupKind)[1], "", set([]any{map[string]any{"name": "startup", "value": "1s"}}, "spec", "topology", "variables"))
	s.Store.MustModify(s.Store.All(schema.GroupKind{Group: "controlplane." + clusterGroup, Kind: "KubeadmControlPlane"})[2], "",
		set([]any{"0s"}, "spec", "kubeadmConfigSpec", "preKubeadmCommands"))
	s.Store.MustModify(s.Store.All(schema.GroupKind{Group: clusterGroup, Kind: "MachineDeployment"})[3], statusSubresource, set(int64(2), "status", "replicas"))
	for name, c := range map[string]struct {
		change func(map[string]any)
		spared int
		want   string
	}{
		"control plane": {addPatch(controlPlanePatch, `[{{ .startup }}]`), 2, "1 of the control plane, 0 workers"},
		"workers":       {addPatch(workersPatch, `[{{ .builtin.machineDeployment.version }}]`), 2, "0 of the control plane, 2 workers"},
		"in place": {func(class map[string]any) {
			addPatch(controlPlanePatch, `[a]`)(class)
			set(string(inplace.IfPossible), "spec", "controlPlane", "metadata", "annotations", inplace.StrategyAnnotation)(class)
		}, 2, "each control-plane Machine"},
		"name":       {addPatch(workersPatch, `[{{ if eq .builtin.cluster.name "fleet-005" }}b{{ else }}a{{ end }}]`), 0, `["b"]`},
		"all data":   {addPatch(workersPatch, `[{{ if contains "fleet-005" (toJson $) }}b{{ else }}a{{ end }}]`), 0, `["b"]`},
		"endpoint":   {addPatch(endpointPatch, "{port: 6443, host: "+exampleAddress("default", "fleet-000")+"}"), 0, "controlPlaneEndpoint"},
		"refusal":    {addPatch(workersPatch, `[""]`), 0, "refused"},
		"new object": {set(int64(600), "spec", "controlPlane", "healthCheck", "checks", "nodeStartupTimeoutSeconds"), 0, "new MachineHealthCheck"},
	} {
		t.Run(name, func(t *testing.T) {
			options := s.classChange(t, c.change)
			options.ShowValues = true
			forecast, spared := compareWithFullRun(t, options, forecastMemoryClass, clustertopology.Controller())
			if _, effects, _ := strings.Cut(forecast.Text(), "Effects on"); spared != c.spared || !strings.Contains(effects, c.want) {
				t.Errorf("%d Clusters were spared, want %d and %q in:\n%s", spared, c.spared, c.want, effects)
			}
		})
	}
}
