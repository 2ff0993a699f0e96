// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/test/testcharts"
)

// testChartsInMemory takes a chart from a ConfigMap through Helm's process, with the rights of the controllers.
func testChartsInMemory(f *testManagement) {
	files := testcharts.Chart{
		"Chart.yaml":           "{apiVersion: v2, name: sample, version: 1.0.0}",
		"templates/check.yaml": `{{ if ne .Values.from "3 DevCluster" }}{{ fail .Values.from }}{{ end }}`,
	}
	chart := &helmv1.HelmChartProxy{ObjectMeta: f.meta("sample")}
	chart.Spec.Archive = &helmv1.ContentReference{Kind: "ConfigMap", Name: "sample"}
	chart.Spec.ValuesTemplate = "from: {{ .Cluster.metadata.name }} only"
	archive := &corev1.ConfigMap{ObjectMeta: f.meta("sample"), BinaryData: map[string][]byte{"sample.tgz": files.Archive()}}
	if err := errors.Join(f.client.Create(f.Context(), chart), f.client.Create(f.Context(), archive)); err != nil {
		f.Fatal(err)
	}
	waitFor := func(text string) {
		f.waitUntil("the chart reports "+text, func() string {
			current := &helmv1.HelmChartProxy{}
			err := f.client.Get(f.Context(), f.key("sample"), current)
			if got := fmt.Sprint(err, current.Status.Conditions); !strings.Contains(got, text) {
				return got
			}
			return ""
		})
	}
	waitFor("memory only")
	f.patch(chart, "sample", `{"spec":{"valuesTemplate":"from: {{ .ControlPlane.spec.replicas }} {{ .InfraCluster.kind }}"}}`)
	waitFor("Reconciled")
	if err := f.client.Delete(f.Context(), chart); err != nil {
		f.Fatal(err)
	}
	waitFor(`"sample" not found`)
}

// labeledCRDs shows each CRD with one provider.
type labeledCRDs struct {
	engine.Reader
	provider string
}

func (r labeledCRDs) Get(_ context.Context, key engine.Key, crd client.Object, _ ...client.GetOption) error {
	crd.SetName(key.Name)
	crd.SetLabels(map[string]string{clusterv1.ProviderNameLabel: r.provider})
	return nil
}

func TestChartsStayOff(t *testing.T) {
	c := yielding(engine.Controller[bool, any]{Observe: func(context.Context, engine.Reader, engine.Key) (bool, error) { return true, nil }})
	for provider, want := range map[string]bool{"": true, "addon-helm": false} {
		if observed, err := c.Observe(t.Context(), labeledCRDs{provider: provider}, engine.Key{}); observed != want || err != nil {
			t.Errorf("with provider %q: observed %t, %v", provider, observed, err)
		}
	}
	for _, part := range []string{cli.PartCharts, cli.PartCore} {
		crds, err := enabledCRDs(cli.Disabled{part})
		served := slices.ContainsFunc(crds, func(crd *apiextensionsv1.CustomResourceDefinition) bool { return strings.HasPrefix(crd.Name, "helm") })
		if err != nil || served || len(chartControllers(nil, nil, cli.ControllerOptions{Disabled: cli.Disabled{part}})) > 0 {
			t.Errorf("--disable=%s leaves a kind or a controller of charts: %v", part, err)
		}
	}
}
