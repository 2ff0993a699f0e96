// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/controllers/helmchartproxy"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

// fakeHelm has version 1.0.0 deployed. A version that is the reason of an error fails with it.
type fakeHelm struct{ helm.Client }

func (fakeHelm) Resolve(_ context.Context, source helm.Source) (helm.Chart, error) {
	return helm.Chart{Version: strings.ReplaceAll(source.Version, "x", "9")}, nil
}

func (fakeHelm) Render(_ context.Context, request helm.Request) (helm.Rendered, error) {
	const objects = `{apiVersion: v1, kind: Pod, metadata: {name: db}, spec: {containers: [{name: a, image: "db:%[1]s"}, {name: b, args: [%[3]q]}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: db-%.1[1]s}}
---
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: %[2]q}}`
	if request.Removal {
		return helm.Rendered{KeptClaims: []string{"default/local"}, LostClaims: []string{"default/cloud"}}, nil
	}
	version := request.Source.Version
	if !strings.Contains(version, ".") {
		return helm.Rendered{}, &helm.Error{Reason: version, Message: "the error of Helm"}
	}
	rendered := helm.Rendered{Chart: helm.Chart{Version: version}, Desired: fmt.Sprintf(objects, version, request.SecretValues[0], request.Values)}
	if len(request.Kubeconfig) > 0 && request.Name == "db" {
		rendered.DeployedVersion, rendered.Deployed = "1.0.0", fmt.Sprintf(objects, "1.0.0", "hunter2", "db: small")
	}
	return rendered, nil
}

// chartSource also returns Secrets, but no objects of one kind.
type chartSource struct {
	fakeManagementCluster
	forbidden string
}

func (s chartSource) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	if s.forbidden == secretKind.Kind {
		return s.fakeManagementCluster.Get(ctx, key, into, options...)
	}
	return s.simulator.Store.Get(ctx, key, into, options...)
}

func (s chartSource) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if s.forbidden != secretKind.Kind && list.GetObjectKind().GroupVersionKind().Kind == s.forbidden+"List" {
		return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role allows it"))
	}
	return s.fakeManagementCluster.List(ctx, list, options...)
}

const (
	databaseChart = `{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy,
  metadata: {namespace: default, name: db, annotations: {slipway.dev/max-changing-clusters: "1", slipway.dev/change-first: canary}},
  spec: {clusterSelector: {matchExpressions: [{key: db, operator: Exists}]}, repoURL: "oci://localhost/a", chartName: db, version: 1.0.0,
    valuesTemplate: "db: {{ .Cluster.metadata.labels.db }}", valuesFrom: [{kind: Secret, name: db}]}}`
	databaseValues = `{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: db}, data: {value: aHVudGVyMg==}}`
)

// chartFleet has the chart on the Clusters a, b and c. They have no machines, and no controller changes their status.
func chartFleet(t *testing.T) *Simulator {
	s := newSimulatorWith(t, Options{Controllers: []Controller{newController(helmchartproxy.Controller(nil))}})
	accept := func(text string) { s.Store.AcceptDryRun(fakeManagementCluster{s}.dryRun(t, text).After) }
	for name, labels := range map[string]string{"a": "db: small", "b": "db: small, canary: ''", "c": "db: small", "d": ""} {
		accept(labeledCluster(name, labels))
		s.Store.MustModify(s.Store.Find(clusterGroupKind, client.ObjectKey{Namespace: "default", Name: name}), "status", func(content map[string]any) {
			content["status"] = map[string]any{
				"initialization": map[string]any{"controlPlaneInitialized": true}, "conditions": []any{map[string]any{"type": "Available", "status": "True"}},
			}
		})
		if labels != "" {
			accept(strings.Replace(databaseValues, "name: db", "name: "+name+"-kubeconfig", 1))
		}
	}
	accept(databaseValues)
	accept(databaseChart)
	if steps, outcome, err := s.playWaves(t.Context(), s.steppers[0], client.ObjectKey{Namespace: "default", Name: "db"}); len(steps) != 3 || err != nil {
		t.Fatalf("%d releases: %+v, %v", len(steps), outcome, err)
	}
	return s
}

func labeledCluster(name, labels string) string {
	return fmt.Sprintf("{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: %s, labels: {%s}}, spec: {paused: false}}",
		name, labels)
}

func TestForecastOfCharts(t *testing.T) {
	source, out := chartFleet(t), &strings.Builder{}
	chart := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(databaseChart) }
	show := func(title, forbidden string, texts ...string) {
		options := forecastOptions(t, source, nil, texts...)
		options.Controllers, options.Source.Reader = nil, chartSource{fakeManagementCluster{source}, forbidden}
		options.Charts = ChartTools{Controller: source.options.Controllers[0], Helm: fakeHelm{}}
		forecast, err := RunForecast(t.Context(), options)
		if err != nil || strings.Contains(fmt.Sprint(toJSONValue(forecast)), "hunter") {
			t.Fatalf("%s: %v\n%s", title, err, forecast.Text())
		}
		forecast.Notes = slices.DeleteFunc(forecast.Notes, func(note string) bool { return !strings.Contains(note, "Helm") })
		fmt.Fprintf(out, "== %s\n%s%s%s", title, forecast.lossesText(), chartsText(forecast.Charts), forecast.notesText())
		ofClasses, err := ForecastTopologies(t.Context(), options, []client.ObjectKey{{Namespace: "default", Name: "class"}}, nil)
		if got := ofClasses.Whole().Text(); err != nil || !strings.Contains(got, chartsText(forecast.Charts)) {
			t.Errorf("%s, together with a class: %v\n%s", title, err, got)
		}
	}
	show("unchanged", "", databaseChart)
	show("a range", "", chart("1.0.0", "2.0.x"))
	show("a downgrade", "", chart("1.0.0", "0.9.0"))
	show("a password", "", strings.Replace(databaseValues, "Mg==", "Mw==", 1))
	show("an inline password in a wrong template", "", chart("db: {{", "hunter2: {{ if"))
	show("a misspelled field", "", chart("labels.db", "labels.bd"))
	show("a misspelled selector", "", chart("name: db, annotations", "name: new, annotations", "key: db", "key: bd"))
	show("labels", "", labeledCluster("a", ""), labeledCluster("c", "db: large"), labeledCluster("d", "db: small"))
	show("another label", "", labeledCluster("a", "db: small, team: a"))
	show("label and selector", "", labeledCluster("a", "store: small"), chart("key: db", "key: store", "labels.db", "labels.store"))
	show("renamed and kept", "", chart("chartName", "releaseName: other, chartName", "annotations: {", "annotations: {slipway.dev/keep-release: 'true', "))
	show("one release twice", "", chart("name: db, annotations", "name: second, annotations", "chartName", "releaseName: db, chartName"))
	show("a missing field in a comment", "", chart(`labels.db }}"`, `labels.db }} # {{ .Cluster.none }}"`))
	show("a misspelled key", "", chart("1.0.0", "2.0.0", "changing-clusters", "changing-cluster"))
	show("no canary", "", chart("1.0.0", "2.0.0", "first: canary", "first: canry", `"1"`, `"9"`))
	show("a missing dependency", "", chart("1.0.0", "2.0.0, dependsOn: [network]"))
	for _, reason := range []string{helm.ReasonChartUnavailable, helm.ReasonClusterUnreachable, helm.ReasonChartInvalid, helm.ReasonChartNotFound} {
		show(reason, "", chart("1.0.0", reason))
	}
	for _, kind := range []string{secretKind.Kind, helmv1.HelmReleaseProxyKind} {
		show("no right to read a "+kind, kind, chart("1.0.0", "2.0.0"))
	}
	golden(t, "charts", out.String())
}

func TestPlanOfAChartOmitsUnchangedClusters(t *testing.T) {
	forecast := Forecast{Charts: []ChartForecast{{}}, Report: Report{Summaries: []Summary{{Object: "quiet", Settled: true}, {Object: "troubled"}}}}
	if text := forecast.Text(); strings.Contains(text, "quiet") || !strings.Contains(text, "troubled") {
		t.Error(text)
	}
}
