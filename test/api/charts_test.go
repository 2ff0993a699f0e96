// SPDX-License-Identifier: Apache-2.0

package api_test

const baseCharts = `
---
apiVersion: addons.cluster.x-k8s.io/v1alpha1
kind: HelmChartProxy
metadata: {name: base}
spec: {clusterSelector: {}, repoURL: "https://charts.example.com", chartName: app}
---
apiVersion: addons.cluster.x-k8s.io/v1alpha1
kind: HelmReleaseProxy
metadata: {name: base}
spec: {clusterRef: {name: demo}, repoURL: "oci://registry.example.com", chartName: app}
`

var chartRuleCases = []ruleCase{
	accepted("HelmChartProxy", "spec.options={timeout: 1h30m0s, wait: true}", "spec.reconcileStrategy=InstallOnce"),
	accepted("HelmChartProxy", "spec.repoURL=", "spec.archive={kind: ConfigMap, name: app}"),
	accepted("HelmChartProxy", "spec.reconcileStrategy=Continuous").onUpdate(),
	rejected("HelmChartProxy", "a chart has one source", "spec.archive={kind: ConfigMap, name: app}"),
	rejected("HelmChartProxy", "is not the URL of a repository", "spec.repoURL='file:///etc'"),
	// Go could not decode these, which would stop the watch for all users.
	rejected("HelmChartProxy", "should match", "spec.options={timeout: 1d}"),
	rejected("HelmReleaseProxy", "should match", "spec.options={timeout: 9999999h}"),
	rejected("HelmChartProxy", "reconcileStrategy cannot change", "spec.reconcileStrategy=InstallOnce").onUpdate(),
	rejected("HelmReleaseProxy", "clusterRef cannot change", "spec.clusterRef.name=other").onUpdate(),
}
