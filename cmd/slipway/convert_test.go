// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// annotatedClusters has overrides in a file. The shared settings must outlast their conversion, and the own ones must keep their field.
const annotatedClusters = `
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: shared}
spec: {clusterSelector: {matchLabels: {fleet: a}}, addons: [storage], network: {policies: true}}
---
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: one}
spec: {clusterName: one, priority: 5, drains: {allowOutage: true}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata:
  name: one
  labels: {fleet: a}
  annotations: {slipway.dev/addons: "metrics, storage", slipway.dev/network-policies: "yes", slipway.dev/load-balancer-subnet: ""}
spec:
  topology:
    classRef: {name: slipway-memory-v2}
    version: v1.37.0
    controlPlane: {replicas: 1}
    workers: {machineDeployments: [{name: general, class: worker, replicas: 1}]}
`

func TestSettingsConvert(t *testing.T) {
	t.Parallel()
	u := newTestUser(t)
	u.environment = append(u.environment, "KUBECONFIG="+filepath.Join(u.folder, "home", "kubeconfig"))
	t.Cleanup(func() { u.expect(0, "down") })
	u.expect(0, "up --detach")
	file := filepath.Join(u.folder, "one.yaml")
	u.must(os.WriteFile(file, []byte(annotatedClusters), 0o600))
	u.expect(0, "apply --yes --wait -f "+file)
	u.expect(0, "create cluster two --provider memory --workers 1 --wait")
	get := func(arguments string) string {
		t.Helper()
		output, err := u.kubectl("", "get "+arguments)
		u.must(err)
		return output
	}
	const stable = "machines,machinesets -o jsonpath={.items[*].metadata.uid}"
	before := get(stable)

	convertOfClass(u, get, file)
	convertWithoutClass(u, get)

	if after := get(stable); after != before {
		t.Errorf("the Machines and MachineSets %s have become %s", before, after)
	}
	if got := get("clustersettings shared -o jsonpath={.metadata.generation}"); got != "1" {
		t.Errorf("the shared settings have the generation %s", got)
	}
}

func convertOfClass(u *testUser, get func(string) string, file string) {
	u.expect(0, "upgrade cluster one --to v1.37.0 --in-place --wait", "This overrides updateStrategy of ClusterSettings", "slipway settings convert one")
	u.expect(0, "why cluster one", "slipway settings convert one")
	u.expect(0, "settings convert one --dry-run", "slipway.dev/addons becomes addons=storage,metrics of ClusterSettings/one",
		"network.policies=true of ClusterSettings/shared", "updateStrategy: InPlaceOnly", "allowOutage: true",
		"Replace ClusterSettings one in your file", "Remove slipway.dev/addons, slipway.dev/network-policies, slipway.dev/load-balancer-subnet from Cluster one")
	if got := get("clustersettings one -o jsonpath={.metadata.generation}"); got != "1" {
		u.Errorf("a dry run has changed the settings to the generation %s", got)
	}

	// Paused settings reach no record, so the command ends halfway, and must leave the annotations.
	u.mustKubectl("", "annotate clustersettings one cluster.x-k8s.io/paused=")
	u.expect(1, "settings convert one --timeout 3s", "has the setting addons", "run the command again")
	if got := get("cluster one -o jsonpath={.metadata.annotations}"); !strings.Contains(got, "metrics, storage") {
		u.Fatalf("the annotation has gone before the record has its value: %s", got)
	}
	u.mustKubectl("", "annotate clustersettings one cluster.x-k8s.io/paused-")
	u.expect(0, "settings convert one", "follows its ClusterSettings")
	objects := get("clusters,kubeadmcontrolplanes,machinedeployments -o yaml")
	if strings.Contains(objects, "slipway.dev/addons:") || strings.Contains(objects, "slipway.dev/update-strategy") {
		u.Errorf("annotations are left:\n%s", objects)
	}
	described := strings.Join(strings.Fields(u.expect(0, "describe cluster one")), " ")
	for _, row := range []string{"addons storage,metrics ClusterSettings/one", "updateStrategy InPlaceOnly ClusterSettings/one"} {
		if !strings.Contains(described, row) {
			u.Errorf("%q is missing in: %s", row, described)
		}
	}

	// The printed file is in charge: it changes nothing, and a field that leaves it leaves the object.
	printed, err := u.command(u.Context(), "settings convert one").Output()
	u.must(err)
	u.must(os.WriteFile(file, printed, 0o600))
	u.expect(0, "apply --yes -f "+file, "Nothing to apply")
	u.mustKubectl(strings.Replace(string(printed), "  updateStrategy: InPlaceOnly\n", "", 1), "apply --server-side -f -")
	if got := get("clustersettings one -o jsonpath={.spec.updateStrategy}"); got != "" {
		u.Errorf("the removed field is %s", got)
	}
}

func convertWithoutClass(u *testUser, get func(string) string) {
	u.mustKubectl("", "label cluster two fleet=a")
	u.mustKubectl("", "annotate cluster two slipway.dev/addons=none")
	u.mustKubectl("", "annotate kubeadmcontrolplane two-control-plane slipway.dev/update-strategy=InPlaceOnly")
	u.expect(0, "settings convert two", "addons: []", "priority: 1", "slipway.dev/update-strategy stays: KubeadmControlPlane/two-control-plane has InPlaceOnly")

	u.mustKubectl("", "annotate machinedeployment two-workers slipway.dev/update-strategy=InPlaceOnly")
	const byTool = "{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: two}, spec: {clusterName: two, priority: 1, addons: []"
	u.mustKubectl("---\n"+byTool+"}}", "apply --server-side --field-manager kustomize-controller -f -")
	u.expect(1, "settings convert two", "Flux manages ClusterSettings two", "updateStrategy: InPlaceOnly")
	u.mustKubectl("---\n"+byTool+", updateStrategy: InPlaceOnly}}", "apply --server-side --field-manager kustomize-controller -f -")
	u.expect(0, "settings convert two", "follows its ClusterSettings")
	got := get("kubeadmcontrolplanes,machinedeployments -l cluster.x-k8s.io/cluster-name=two -o jsonpath={.items[*].metadata.annotations}")
	if strings.Contains(got, "slipway.dev/update-strategy") || strings.Count(got, "updateStrategy=InPlaceOnly ClusterSettings/two") != 2 {
		u.Errorf("the owners of the Machines have: %s", got)
	}
}
