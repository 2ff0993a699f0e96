// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"
)

func TestNewObjectsWarnOfAMissingCanary(t *testing.T) {
	source := chartFleet(t)
	const class = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: ClusterClass,
  metadata: {namespace: default, name: new, annotations: {slipway.dev/change-first: canary}},
  spec: {infrastructure: {templateRef: {apiVersion: a.example.com/v1, kind: ATemplate, name: a}},
    controlPlane: {templateRef: {apiVersion: a.example.com/v1, kind: BTemplate, name: b}}}}`
	const user = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: user, labels: {canary: ""}},
  spec: {topology: {classRef: {name: new}, version: v1.37.1}}}`
	chart := strings.NewReplacer("name: db, annotations", "name: new, annotations", "chartName: db", "releaseName: new, chartName: db").Replace(databaseChart)
	for kind, text := range map[string]string{
		"HelmChartProxy": chart, "ClusterClass": class, "MaintenancePolicy": policyWith("patchVersions: {versions: [v1.37.9], changeFirst: canary}"),
	} {
		for selector, want := range map[string]int{"canary": 0, "canry": 1} {
			options := forecastOptions(t, source, nil, strings.Replace(text, "irst: canary", "irst: "+selector, 1), user)
			options.Controllers, options.Source.Reader = nil, chartSource{fakeManagementCluster: fakeManagementCluster{source}}
			options.Charts = ChartTools{Controller: source.options.Controllers[0], Helm: fakeHelm{}}
			forecast, err := RunForecast(t.Context(), options)
			if text := forecast.Text(); err != nil || strings.Count(text, "no canary tests a change") != want {
				t.Errorf("%s with %s: %v\n%s", kind, selector, err, text)
			}
		}
	}
}
