// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustersettings"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
)

func settingsControllers() []Controller {
	return append(shippedControllers(), newController(clusterclass.Controller()), newController(clustertopology.Controller()),
		newController(clustersettings.Controller(true)), newController(clustersettings.ClusterController()))
}

// files are manifests by KIND/NAME.
type files map[string]string

// settings adds ClusterSettings to a copy; an empty spec removes them.
func (f files) settings(name, spec string) files {
	return f.with("ClusterSettings/"+name, spec,
		fmt.Sprintf("{apiVersion: %s, kind: ClusterSettings, metadata: {namespace: default, name: %s}, spec: {%s}}", configv1.GroupVersion, name, spec))
}

// cluster adds a Cluster with one control plane and one worker to a copy.
func (f files) cluster(name, class, version, labels string) files {
	return f.with("Cluster/"+name, class, fmt.Sprintf(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster,
  metadata: {namespace: default, name: %s, labels: {%s}}, spec: {topology: {version: %s, classRef: {name: %s},
  controlPlane: {replicas: 1}, workers: {machineDeployments: [{class: worker, name: a, replicas: 1}]}}}}`,
		name, labels, version, class))
}

func (f files) with(id, content, text string) files {
	next := files{}
	maps.Copy(next, f)
	if next[id] = text; content == "" {
		delete(next, id)
	}
	return next
}

// repository is a GitOps tool that applies and prunes.
type repository struct {
	*Simulator
	t       *testing.T
	applied files
}

func newRepository(t *testing.T, first files) *repository {
	r := &repository{Simulator: newSimulatorWith(t, Options{Controllers: settingsControllers()}), t: t}
	r.commit(first)
	return r
}

// commit applies the Clusters first, as Flux does, lets the controllers answer each write, and prunes last.
func (r *repository) commit(next files) {
	r.t.Helper()
	for _, id := range r.changed(next) {
		r.write(id, next[id])
		if before := r.now; len(r.applied) > 0 {
			r.rounds(10)
			r.now = before
		}
	}
	r.applied = next
	r.run(r.t)
}

func (r *repository) changed(next files) []string {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(next)), func(id string) bool { return next[id] == r.applied[id] })
	return append(ids, slices.DeleteFunc(slices.Sorted(maps.Keys(r.applied)), func(id string) bool { return next[id] != "" })...)
}

func (r *repository) write(id, text string) {
	r.t.Helper()
	if text != "" {
		r.forceApply(r.t, text)
		return
	}
	if err := r.Store.Delete(r.t.Context(), r.deletionsOf(r.t, id)[0].Object); err != nil {
		r.t.Fatal(err)
	}
}

// rounds lets the controllers work without the passage of time.
func (r *repository) rounds(count int) {
	for range count {
		if err := r.round(r.t.Context()); err != nil {
			r.t.Fatal(err)
		}
	}
}

func (r *repository) cluster(name string) *clusterv1.Cluster {
	all := r.clusterObjects()
	return all[slices.IndexFunc(all, func(cluster *clusterv1.Cluster) bool { return cluster.Name == name })]
}

// values returns the settings in effect on a Cluster and its owners of Machines, with their sources.
func (r *repository) values(name string) map[string]string {
	cluster, all := r.cluster(name), map[string]string{}
	for field, setting := range effective.Of(cluster).Texts() {
		all[field] = settings.Describe(field, setting)
	}
	for _, owner := range r.settingOwners()[client.ObjectKeyFromObject(cluster)] {
		strategy, _ := inplace.StrategyOf(owner)
		all[effective.Strategy+" of "+owner.Kind] = string(strategy)
	}
	return all
}

func (r *repository) remarks(name string) []settings.Remark {
	cluster := r.cluster(name)
	return settings.Remarks(r.allSettings(), cluster, r.settingOwners()[client.ObjectKeyFromObject(cluster)])
}

func (r *repository) machineNames() (names []string) {
	for _, machine := range r.machineObjects() {
		names = append(names, machine.Name)
	}
	return slices.Sorted(slices.Values(names))
}

// plan returns the forecast for the changed and the pruned files.
func (r *repository) plan(next files) Forecast {
	r.t.Helper()
	var texts, pruned []string
	for _, id := range r.changed(next) {
		if next[id] == "" {
			pruned = append(pruned, id)
		} else {
			texts = append(texts, next[id])
		}
	}
	options := forecastOptions(r.t, r.Simulator, nil, texts...)
	options.Controllers, options.Deletions = settingsControllers(), r.deletionsOf(r.t, pruned...)
	options.Source.Reader = chartSource{fakeManagementCluster: fakeManagementCluster{r.Simulator}}
	classes, err := AffectedClasses(r.t.Context(), r.Store, options.DryRuns, options.Deletions...)
	if err != nil {
		r.t.Fatal(err)
	}
	if _, rebased := Rebases(options.DryRuns); len(classes)+len(rebased) > 0 {
		effects, err := ForecastClasses(r.t.Context(), options, classes)
		if err != nil {
			r.t.Fatal(err)
		}
		return effects.Whole()
	}
	forecast, err := RunForecast(r.t.Context(), options)
	if err != nil {
		r.t.Fatal(err)
	}
	return forecast
}

func (r *repository) expect(got any, patterns ...string) {
	r.t.Helper()
	for _, pattern := range patterns {
		if pattern, absent := strings.CutPrefix(pattern, "!"); regexp.MustCompile(pattern).MatchString(fmt.Sprint(got)) == absent {
			r.t.Fatalf("%q (absent: %t) does not fit:\n%v\n%s", pattern, absent, got, r.Report(false).Text())
		}
	}
}

func (r *repository) states() (text string) {
	for _, object := range r.allSettings() {
		text += fmt.Sprintln(object.Name, conditions.Find(object.Status.Conditions, configv1.SettingsAppliedCondition))
	}
	return text
}
