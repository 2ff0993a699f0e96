// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// dryRunOf changes a copy of the first object of a kind.
func (s *Simulator) dryRunOf(kind schema.GroupKind, change func(map[string]any)) DryRunResult {
	before := s.Store.All(kind)[0]
	after := before.DeepCopy()
	change(after.Object)
	return DryRunResult{Before: before, After: after}
}

func (s *Simulator) classPreview(t *testing.T, dryRuns ...DryRunResult) string {
	t.Helper()
	classes, err := AffectedClasses(t.Context(), s.Store, dryRuns)
	if err != nil {
		t.Fatal(err)
	}
	options := forecastOptions(t, s, nil)
	options.Controllers, options.DryRuns = []Controller{newController(clusterclass.Controller()), newController(clustertopology.Controller())}, dryRuns
	forecast, err := ForecastClasses(t.Context(), options, classes)
	if err != nil {
		t.Fatal(err)
	}
	return Forecast{Classes: &forecast, Notes: []string{"a note"}, Warnings: forecast.Warnings}.Text()
}

func TestClassPreviewOfMixedFiles(t *testing.T) {
	s := topologySimulator(t)
	created := DryRunResult{After: s.dryRunOf(clusterGroupKind, func(cluster map[string]any) {
		delete(cluster, "status")
		cluster["metadata"] = map[string]any{"namespace": "default", "name": "two"}
		set([]any{map[string]any{"name": "image", "value": int64(1)}}, "spec", "topology", "variables")(cluster)
	}).After}
	unchanged := s.dryRunOf(classGroupKind, func(map[string]any) {})
	if classes, err := AffectedClasses(t.Context(), s.Store, []DryRunResult{unchanged, created}); err != nil || len(classes) > 0 {
		t.Errorf("an unchanged class beside a new Cluster affects %v (%v)", classes, err)
	}
	labeled := s.dryRunOf(schema.GroupKind{Group: "infrastructure.cluster.x-k8s.io", Kind: "DockerClusterTemplate"}, set("a", "spec", "template", "metadata", "labels", "team"))
	upgraded := s.dryRunOf(clusterGroupKind, set("v1.37.4", "spec", "topology", "version"))
	text := s.classPreview(t, labeled, created, upgraded)
	for _, want := range []string{"DockerCluster metadata.labels.team: set to", "default/two:\n    refused", "wait for an upgrade are not shown", "a note"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}

func TestClassPreviewOfRepair(t *testing.T) {
	s := fleetOfClass(t)
	setTemplate := func(text string) func(map[string]any) {
		return func(class map[string]any) {
			class["spec"].(map[string]any)["patches"].([]any)[1].(map[string]any)["enabledIf"] = text
		}
	}
	s.changeClass(t, setTemplate(`{{ fail "broken" }}`))
	s.run(t)
	if text := s.classPreview(t, s.dryRunOf(classGroupKind, setTemplate("true"))); strings.Contains(text, "The change stops") || !strings.Contains(text, "4. default/one") {
		t.Errorf("want four complete waves:\n%s", text)
	}
}

// Earlier releases created templates without a hash.
func TestReplacedTemplateWithoutHashIsDeleted(t *testing.T) {
	s := topologySimulator(t)
	kind := schema.GroupKind{Group: "infrastructure.cluster.x-k8s.io", Kind: "DockerMachineTemplate"}
	all := s.Store.All(kind)
	old := all[len(all)-1].DeepCopy()
	old.SetName("old")
	old.SetUID("old")
	unstructured.RemoveNestedField(old.Object, "metadata", "annotations", topology.SpecHashAnnotation)
	s.Store.Load(old)
	s.edit(t, "Cluster", "default", "one", set(false, "paused"))
	if s.Store.Find(kind, client.ObjectKeyFromObject(old)) != nil {
		t.Error("the template remains")
	}
}
