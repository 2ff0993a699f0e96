// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
)

func TestWhichForecastsAreBlocked(t *testing.T) {
	pending := func(outcome string) forecast.Report {
		return forecast.Report{Pending: []forecast.PendingObject{{Object: "Machine default/a", Outcome: outcome}}}
	}
	for name, test := range map[string]struct {
		forecast       forecast.Forecast
		fails, blocked bool
	}{
		"waiting":       {forecast: forecast.Forecast{Report: pending("Waiting")}},
		"failed":        {forecast.Forecast{Report: pending("Failed")}, true, true},
		"incomplete":    {forecast.Forecast{IncompleteReason: "the time limit was reached"}, true, false},
		"refused class": {forecast.Forecast{Classes: &forecast.ClassForecast{Effects: []forecast.ClusterEffect{{}, {Refused: "no"}}}}, true, true},
	} {
		if err := checkForecast(test.forecast); (err != nil) != test.fails || errors.Is(err, errBlocked) != test.blocked {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func testPlanExitCodes(c commandLine) {
	_, manifests := c.run("create cluster planned --provider memory --dry-run")
	c.expect("plan --fail-if-blocked -f "+c.file(manifests), 0, "Cluster default/planned: Available", "!without effect")
	invalid := c.file(strings.Replace(manifests, "  kubeadmConfigSpec:\n", "  kubeadmConfigSpec:\n    files: [{path: relative, content: a}]\n", 1))
	c.expect("plan -f "+invalid, 0, "Blocked InvalidConfiguration", "not an absolute path")
	c.expect("plan --fail-if-blocked -o json -f "+invalid, exitBlocked, `"outcome": "Blocked"`, "the plan is blocked at KubeadmConfig default/planned-")
	manifests = strings.Replace(manifests, "    clusterConfiguration:\n", "    clusterConfiguration:\n      encryptionAlgorithm: ECDSA-P256\n", 1)
	c.expect("plan --fail-if-blocked -f "+c.file(strings.ReplaceAll(manifests, operations.DefaultVersion, "v1.30.9")), 0,
		"Available; without effect: KubeadmConfig of Machine planned-", "clusterConfiguration.encryptionAlgorithm")
}

func testSecretVariables(c commandLine) {
	const class = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: ClusterClass, metadata: {name: secretive}, spec: {
		infrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevClusterTemplate, name: memory}},
		controlPlane: {templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: memory},
			machineInfrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: memory}}},
		variables: [{name: password, required: false, schema: {openAPIV3Schema: {type: string, default: hunter2-default}}},
			{name: zone, required: false, schema: {openAPIV3Schema: {type: string, enum: [north, south], default: north}}}]}}`
	c.expect("create -f ../../examples/class/memory.yaml -f "+c.file(class), 0)
	c.expect("describe class secretive", 0, "(not shown)", `"north"`, "!hunter2")
	const create = "create cluster secretive --class secretive --set zone=north --set password=hunter2-"
	c.expect(create+"first", 0, "created", "!hunter2")
	c.expect(create+"second", 1, "variables.password.value", "!hunter2")
	_, manifest := c.run(create + "second --dry-run -o yaml")
	if !strings.Contains(manifest, "hunter2-second") {
		c.Errorf("the manifest lacks the value:\n%s", manifest)
	}
	c.expect("plan --show-values -f "+c.file(manifest), 0, "hunter2-first -> hunter2-second")
	for _, format := range []string{"--details", "-o json"} {
		c.expect("plan --force-conflicts "+format+" -f "+c.file(strings.Replace(manifest, "north", "south", 1)), 0, "variables.password.value", "south", "!hunter2")
	}
}
