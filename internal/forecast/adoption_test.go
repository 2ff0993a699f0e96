// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

func TestForecastAdoption(t *testing.T) {
	const (
		paused       = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: demo}, spec: {paused: true}}`
		controlPlane = `{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, ` +
			`metadata: {namespace: default, name: demo-control-plane}, spec: %s}`
		changed = `kubeadmConfigSpec: {postKubeadmCommands: [date]}`
		missing = `machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: missing}}}`
	)
	for name, test := range map[string]struct {
		changes  []string
		replaced int
		invalid  string
	}{
		"settled":             {},
		"changed, but paused": {changes: []string{paused, fmt.Sprintf(controlPlane, "{"+changed+"}")}, replaced: 3},
		"blocked rollout":     {changes: []string{fmt.Sprintf(controlPlane, "{"+changed+", "+missing+"}")}, replaced: 3},
		"invalid": {
			changes: []string{strings.Replace(paused, "paused: true", `controlPlaneEndpoint: {host: "a secret", port: 1}`, 1)}, invalid: "Cluster default/demo",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := demoSimulator(t)
			for _, change := range test.changes {
				s.forceApply(t, change)
			}
			options := forecastOptions(t, s, nil)
			options.Source.Namespaces = []string{"default"}
			replacements := slices.DeleteFunc(slices.Clone(s.options.CRDs), func(crd *apiextensionsv1.CustomResourceDefinition) bool {
				return !slices.Contains([]string{"Cluster", "Machine", "MachineDeployment"}, crd.Spec.Names.Kind)
			})
			forecast, err := ForecastAdoption(t.Context(), options, replacements)
			if err != nil {
				t.Fatal(err)
			}
			if len(forecast.Replaced) != test.replaced || forecast.IncompleteReason != "" {
				t.Errorf("replaced %v (%s), want %d Machines", forecast.Replaced, forecast.IncompleteReason, test.replaced)
			}
			invalid := fmt.Sprint(forecast.Invalid)
			if (len(forecast.Invalid) == 0) != (test.invalid == "") || !strings.Contains(invalid, test.invalid) || strings.Contains(invalid, "a secret") {
				t.Errorf("invalid: %s, want %q without the value", invalid, test.invalid)
			}
		})
	}
}
