// SPDX-License-Identifier: Apache-2.0

package rules_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
)

// Replica counts above the maximum are refused, also through the scale subresource. Stored objects
// above it can still be changed and scaled down.
func TestStoredReplicasAboveMaximum(t *testing.T) {
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	judges, err := rules.New(definitions)
	if err != nil {
		t.Fatal(err)
	}
	const workers = `
apiVersion: cluster.x-k8s.io/v1beta2
metadata: {name: w, namespace: default, resourceVersion: "1"}
spec:
  clusterName: c
  selector: {matchLabels: {pool: a}}
  template:
    metadata: {labels: {pool: a}}
    spec:
      clusterName: c
      version: v1.37.1
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: w}
      bootstrap: {configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfigTemplate, name: w}}
`
	const controlPlane = `
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
metadata: {name: w, namespace: default, resourceVersion: "1"}
spec:
  version: v1.37.1
  machineTemplate: {spec: {infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DockerMachineTemplate, name: w}}}
`
	for _, test := range []struct {
		kind, text    string
		legal, stored int64
		others, fewer int64
	}{
		{"MachineDeployment", workers, 10_000, 2_000_000_000, 10_001, 3},
		{"MachineSet", workers, 10_000, 2_000_000_000, 10_001, 3},
		{"KubeadmControlPlane", controlPlane, 9, 2_000_000_001, 11, 3},
	} {
		t.Run(test.kind, func(t *testing.T) {
			with := func(count int64) *unstructured.Unstructured {
				object := &unstructured.Unstructured{}
				if err := yaml.Unmarshal([]byte(test.text), &object.Object); err != nil {
					t.Fatal(err)
				}
				object.SetKind(test.kind)
				if err := unstructured.SetNestedField(object.Object, count, "spec", "replicas"); err != nil {
					t.Fatal(err)
				}
				return object
			}
			stored := with(test.stored)
			edited := with(test.stored)
			edited.SetLabels(map[string]string{"a": "b"})
			if err := unstructured.SetNestedField(edited.Object, "v1.37.2", "spec", "template", "spec", "version"); test.kind != "KubeadmControlPlane" && err != nil {
				t.Fatal(err)
			}
			if test.kind == "KubeadmControlPlane" {
				unstructured.RemoveNestedField(edited.Object, "spec", "template")
				_ = unstructured.SetNestedField(edited.Object, "v1.37.2", "spec", "version")
			}
			status := with(test.stored)
			status.Object["status"] = map[string]any{"replicas": int64(3)}
			for _, one := range []struct {
				name          string
				before, after *unstructured.Unstructured
				subresource   string
				refused       bool
			}{
				{"created", nil, with(test.legal), "", false},
				{"created above", nil, with(test.others), "", true},
				{"scaled to the maximum", with(1), with(test.legal), "scale", false},
				{"scaled above", with(1), with(test.others), "scale", true},
				{"stored above the maximum, edited", stored, edited, "", false},
				{"stored above the maximum, status update", stored, status, "status", false},
				{"stored above the maximum, scaled down", stored, with(test.fewer), "scale", false},
				{"stored above the maximum, scaled to another such number", stored, with(test.others), "scale", true},
			} {
				err := judges.Validate(one.before, one.after, one.subresource)
				maximum := map[bool]string{true: "at most 9 ", false: "at most 10000 "}[test.legal == 9]
				if refused := err != nil; refused != one.refused || refused && !strings.Contains(err.Error(), maximum) {
					t.Errorf("%s: %v; want an error: %t", one.name, err, one.refused)
				}
			}
		})
	}
}
