// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/controllers/maintenancepolicy"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
)

// missingImages lacks the images with this prefix.
type missingImages string

func (m missingImages) Image(_ context.Context, name, _ string) error {
	if strings.HasPrefix(name, string(m)) {
		return errors.New("build " + name)
	}
	return nil
}

func (missingImages) Bundles(context.Context, engine.Key, string) error { return nil }

// withPatches returns a copy that also runs the controller of policies.
func (s *Simulator) withPatches(t *testing.T, supplies maintenancepolicy.Supplies) *Simulator {
	t.Helper()
	copied := newSimulatorWith(t, Options{Controllers: append(slices.Clip(s.options.Controllers), newController(maintenancepolicy.Controller(supplies)))})
	copied.copyFrom(t, s)
	return copied
}

func policyWith(spec string) string {
	return "apiVersion: maintenance.slipway.dev/v1alpha1\nkind: MaintenancePolicy\nmetadata: {namespace: default, name: p}\nspec: {" + spec + "}"
}

// expectPatches applies a list of versions, and checks the upgraded objects and a part of the status.
func (s *Simulator) expectPatches(t *testing.T, patchVersions, status string, upgraded ...string) {
	t.Helper()
	before := len(s.actions)
	s.forceApply(t, policyWith("patchVersions: {"+patchVersions+"}"))
	s.run(t)
	var got []string
	for _, action := range s.actions[before:] {
		if _, name, _ := strings.Cut(action.Target, "/"); action.Verb == "upgrade" {
			got = append(got, name)
		}
	}
	if text := fmt.Sprint(s.policies()[0].Status); !slices.Equal(got, upgraded) || !strings.Contains(text, status) {
		t.Errorf("upgraded %v, want %v and %q in the status: %s", got, upgraded, status, text)
	}
}

func TestPatchVersionsWithoutClass(t *testing.T) {
	const listed = "versions: [v1.36.9, v1.36.10, v1.37.3]"
	demoSimulator(t).withPatches(t, missingImages("slipway/")).expectPatches(t, listed, "ImageNotAvailable build slipway/node:v1.36.10")

	s := demoSimulator(t).withPatches(t, nil)
	workers := readManifests(t, demoManifests+"4-workers.yaml")
	for _, object := range workers {
		if err := s.Apply(object, "kustomize-controller", false); err != nil {
			t.Fatal(err)
		}
	}
	s.expectPatches(t, listed, "Flux manages spec.template.spec.version of MachineDeployment")

	s = demoSimulator(t).withPatches(t, nil)
	s.expectPatches(t, listed, "UpToDate", "demo-control-plane", "demo-workers")
	for _, host := range s.hosts {
		if image := nodeimages.Custom(host.Object); host.Version != "v1.36.10" || image != "slipway/node:v1.36.10" {
			t.Errorf("Machine %s got %s with %s", host.Machine, host.Version, image)
		}
	}
	if pending := s.Report(false).Pending; len(pending) > 0 || len(s.hosts) != len(s.machineObjects()) {
		t.Errorf("%d new machines, and pending: %v", len(s.hosts), pending)
	}
	for _, object := range workers {
		if err := s.Apply(object, "unknown-tool", true); err != nil {
			t.Fatal(err)
		}
	}
	s.expectPatches(t, listed, "VersionReverted")

	s = demoSimulator(t).withPatches(t, nil)
	s.edit(t, "MachineDeployment", "default", "demo-workers", func(spec map[string]any) {
		spec["rollout"] = map[string]any{"strategy": map[string]any{"type": "OnDelete"}}
	})
	s.expectPatches(t, listed, "has the strategy OnDelete")
}

func TestPatchVersionsOfClass(t *testing.T) {
	const listed = "versions: [v1.37.4], maxChangingClusters: 2, changeFirst: stage=canary"
	fleet := fleetOfClass(t)
	s := fleet.withPatches(t, missingImages("example.com/gpu"))
	s.expectPatches(t, listed, "one v1.37.4 ImageNotAvailable", "more3", "more0", "more1", "more2", "more4")
	s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
		for _, group := range spec["topology"].(map[string]any)["workers"].(map[string]any)["machineDeployments"].([]any) {
			group.(map[string]any)["version"] = "v1.37.3"
		}
	})
	s.expectPatches(t, listed, "UpToDate")
	for _, machine := range s.machineObjects() {
		if (machine.Spec.Version == "v1.37.4") != machines.IsControlPlane(machine) {
			t.Errorf("with pinned workers, Machine %s has %s", machine.Name, machine.Spec.Version)
		}
	}

	s = fleet.withPatches(t, nil)
	s.changeClass(t, func(class map[string]any) {
		patch := class["spec"].(map[string]any)["patches"].([]any)[1].(map[string]any)["definitions"].([]any)[0].(map[string]any)
		set("{{ .image }}:v1.37.3", "valueFrom", "template")(patch["jsonPatches"].([]any)[0].(map[string]any))
	})
	s.expectPatches(t, listed, "an image that does not follow the version")
}

func TestForecastOfPatchVersions(t *testing.T) {
	s := demoSimulator(t).withPatches(t, nil)
	frozen := fmt.Sprintf("freezes: [{from: '2020-01-01', to: '%s'}]", s.now.AddDate(0, 0, 20).Format(time.DateOnly))
	options := forecastOptions(t, s, workloadConnections{s}, policyWith(frozen+", patchVersions: {versions: [v1.36.9]}"))
	options.Controllers = s.options.Controllers
	forecast, err := RunForecast(t.Context(), options)
	want := `(?s) 1\. wait for the window[^\n]*` + s.now.AddDate(0, 0, 21).Format(time.DateOnly) +
		`.* 2\. upgrade KubeadmControlPlane.*delete Machine.*upgrade MachineDeployment.*at v1\.36\.9.*selects demo`
	if err != nil || len(forecast.Pending) > 0 || !regexp.MustCompile(want).MatchString(forecast.Text()) {
		t.Errorf("%v\n%s", err, forecast.Text())
	}
}

func TestForecastOfClassNamesTheWindow(t *testing.T) {
	s := topologySimulator(t)
	s.forceApply(t, policyWith(fmt.Sprintf("freezes: [{from: '2020-01-01', to: '%s'}]", s.now.AddDate(0, 0, 2).Format(time.DateOnly))))
	options := forecastOptions(t, s, nil)
	options.Controllers = s.options.Controllers
	options.DryRuns = []DryRunResult{s.dryRunOf(schema.GroupKind{Group: clusterGroup, Kind: "ClusterClass"}, setImagePatches("other"))}
	forecast, err := ForecastClasses(t.Context(), options, []engine.Key{{Namespace: "classes", Name: "small"}})
	if err != nil || len(forecast.Held) > 0 || !strings.Contains(fmt.Sprint(forecast.Warnings), "slipway maintenance override one") {
		t.Errorf("%v: %+v", err, forecast)
	}
}
