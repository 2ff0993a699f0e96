// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/meta/testrestmapper"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

type withMapper struct{ client.Client }

func (c withMapper) RESTMapper() meta.RESTMapper {
	return testrestmapper.TestOnlyStaticRESTMapper(c.Scheme())
}

func (s *Simulator) tree(t *testing.T) clustertree.Tree {
	t.Helper()
	var objects []*unstructured.Unstructured
	for _, kind := range s.Store.Kinds() {
		objects = append(objects, s.Store.All(kind)...)
	}
	tree, err := clustertree.New(objects, s.clusterObjects()[0].Name)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// upgradeInPlace is slipway upgrade cluster --in-place --wait. Unlike the command, it gives stale problems only one round.
func (s *Simulator) upgradeInPlace(t *testing.T, version string) error {
	return s.upgradeWith(t, version, inplace.Only)
}

func (s *Simulator) upgradeWith(t *testing.T, version string, strategy inplace.Strategy) error {
	u := upgrade.Upgrader{
		Client: withMapper{s.Store}, Key: client.ObjectKeyFromObject(s.clusterObjects()[0]), Now: s.Now, Report: t.Logf,
		ReadTree: func(context.Context) (clustertree.Tree, error) { return s.tree(t), nil },
		Wait: func(_ context.Context, phase upgrade.Phase) error {
			stopped := false
			for range 200 {
				tree := s.tree(t)
				if diagnosis.AllDone(phase.Steps(tree)) {
					return nil
				}
				problems, before := diagnosis.WithoutOutdated(tree, phase.Problems(tree), nil), stopped
				if stopped = len(problems) > 0 && problems[0].NeedsAction; stopped && before {
					return errors.New(diagnosis.ProblemDetails(problems[0]))
				}
				s.rounds(t, 1)
			}
			return fmt.Errorf("not done: %v", phase.Steps(s.tree(t)))
		},
	}
	stages, err := u.Stages(t.Context(), upgrade.Request{Version: version, Strategy: strategy}, nil, false)
	if err != nil {
		return err
	}
	edits, err := u.Plan(t.Context(), stages[0].Request)
	if err != nil {
		return err
	}
	return u.Run(t.Context(), stages[0], edits, time.Hour)
}

func (s *Simulator) expectUpgradeInPlace(t *testing.T, version string) {
	t.Helper()
	before := s.machineObjects()
	if err := s.upgradeInPlace(t, version); err != nil {
		t.Fatal(err)
	}
	if !slices.EqualFunc(before, s.machineObjects(), func(old, now *clusterv1.Machine) bool {
		return old.UID == now.UID && now.Spec.Version == version && inplace.RecordOf(now).Step == ""
	}) {
		t.Errorf("want the same Machines at %s:\n%s", version, s.Report(false).Text())
	}
}

func TestUpgradeInPlace(t *testing.T) {
	s := demoSimulator(t)
	s.expectUpgradeInPlace(t, "v1.37.3")
	s.forceApply(t, rotationRequest)
	s.run(t)
	expectText(t, s.Report(false).Text(), "allows only updates in place")
	expectText(t, fmt.Sprint(demoWithPool(t).upgradeInPlace(t, "v1.37.3")), "MachinePool default/demo-pool cannot be updated in place")
}

func TestUpgradeInPlaceAfterFailure(t *testing.T) {
	for name, next := range map[string]string{"corrected": "v1.37.4", "undone": "v1.36.8", "worker corrected": "v1.37.4"} {
		t.Run(name, func(t *testing.T) {
			s := demoSimulator(t)
			read := clustertree.NewTemplateReader(t.Context(), withMapper{s.Store}, "default")
			edits, err := upgrade.Request{Version: "v1.37.3", Strategy: inplace.Only}.PlanEdits(s.tree(t), read)
			if err != nil {
				t.Fatal(err)
			}
			for _, object := range edits.Objects() {
				if name == "worker corrected" {
					s.run(t)
				}
				if err := s.Apply(object, "upgrade", true); err != nil {
					t.Fatal(err)
				}
			}
			failed := s.failUpdate(t)
			expectText(t, fmt.Sprint(s.upgradeInPlace(t, "v1.37.3")), "the kubelet does not start", inplace.RetryAnnotation, "!not done")
			tree := s.tree(t)
			for _, start := range []clustertree.Object{clustertree.OfCluster(tree.Cluster), *tree.Find("Machine", failed.Name)} {
				chain := diagnosis.RootCause(tree, start).Problems
				root := chain[len(chain)-1]
				expectText(t, fmt.Sprintln(root.NeedsAction, remedy.Advisor{Tree: tree}.Suggest(root)), "true [", failed.Name+" --overwrite", "!delete")
			}
			s.expectUpgradeInPlace(t, next)
		})
	}
}

func TestUpgradeInPlaceOfClass(t *testing.T) {
	s := topologySimulator(t)
	begin := func(version string) {
		s.Store.MustModify(s.Store.All(clusterGroupKind)[0], "", set(version, "spec", "topology", "version"))
	}
	s.expectUpgradeInPlace(t, "v1.37.3")
	begin("v1.37.4")
	s.failUpdate(t)
	s.expectUpgradeInPlace(t, "v1.37.3")
	begin("v1.37.5")
	for range 3 { // the control plane succeeds
		s.runToStep(t, inplace.CleaningUp)
	}
	if failed := s.failUpdate(t); machines.IsControlPlane(failed) {
		t.Fatalf("%s is no worker", failed.Name)
	}
	s.expectUpgradeInPlace(t, "v1.37.6")
}

func TestPathOfClass(t *testing.T) {
	s := topologySimulator(t)
	s.Store.Load(&unstructured.Unstructured{Object: toJSONValue(fromYAML(t, `{apiVersion: runtime.cluster.x-k8s.io/v1beta2, kind: ExtensionConfig,
  metadata: {name: e}, status: {handlers: [{name: plan.e, requestHook: {hook: GenerateUpgradePlan}}]}}`)).(map[string]any)})
	planner := func(context.Context, hooks.Handler, []byte) ([]byte, error) {
		return []byte(`{"status":"Success","controlPlaneUpgrades":[{"version":"v1.38.9"},{"version":"v1.39.1"}]}`), nil
	}
	for _, test := range []struct {
		change func(map[string]any)
		want   string
	}{
		{set([]any{"v1.37.3", "v1.38.2", "v1.39.1"}, "spec", "kubernetesVersions"), "[v1.38.2 v1.39.1]"},
		{set("plan.e", "spec", "upgrade", "external", "generateUpgradePlanExtension"), "[v1.38.9 v1.39.1]"},
	} {
		s.changeClass(t, test.change)
		path, err := upgrade.Upgrader{Client: s.Store, Now: s.Now}.ClassPath(t.Context(), s.tree(t), "v1.39.1", planner)
		if err != nil || fmt.Sprint(path) != test.want {
			t.Errorf("got %v, %v; want %s", path, err, test.want)
		}
	}
}
