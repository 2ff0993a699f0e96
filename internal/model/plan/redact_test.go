// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"errors"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"
)

func parseObject(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), object); err != nil {
		t.Fatal(err)
	}
	return object
}

const patchedMachines = `
apiVersion: infrastructure.cluster.x-k8s.io/v1
kind: RackMachineTemplate
metadata: {name: rack, labels: {topology.cluster.x-k8s.io/owned: "", cluster.x-k8s.io/cluster-name: shown-1}, annotations: {login: hunter2}}
spec: {name: hunter2, commands: ["login \"hunter2\"", hunter2-long], pin: h2, identityRef: {name: shown-2}, version: v1.2.3, cores: 48,
  extraArgs: [{name: shown-3, value: hunter2}]}`

func TestPrintHidesVariables(t *testing.T) {
	for text, shown := range map[string][]string{
		patchedMachines: {"name: rack", "shown-1", "shown-2", "shown-3", "v1.2.3", "48"},
		`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: a, annotations: {kubectl.kubernetes.io/last-applied-configuration: hunter2}}, spec: {topology: {
			variables: [{name: shown-1, value: {name: hunter2, kind: hunter2, enabled: true}}], controlPlane: {variables: {overrides: [{name: shown-2, value: [hunter2]}]}}}}}`: {"shown-1", "shown-2", "true"},
		`{apiVersion: cluster.x-k8s.io/v1beta2, kind: ClusterClass, spec: {variables: [{name: a, schema: {description: shown, default: {a: hunter2}}}]}}`: {"description: shown"},
		`{apiVersion: infrastructure.cluster.x-k8s.io/v1, kind: RackMachine, spec: {image: without-a-class}}`:                                             {"without-a-class"},

		`{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmReleaseProxy, spec: {repoURL: "oci://shown", values: "a: hunter2"}}`:        {"oci://shown"},
		`{apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy, spec: {repoURL: "oci://a:hunter2@b", valuesTemplate: hunter2}}`: nil,
	} {
		got := Print(Plan[struct{}]{Actions: []Action{Apply{Object: parseObject(t, text)}}}, time.Time{})
		if strings.Contains(got, "hunter2") {
			t.Errorf("a secret is in:\n%s", got)
		}
		for _, want := range shown {
			if !strings.Contains(got, want) {
				t.Errorf("%q is missing in:\n%s", want, got)
			}
		}
	}
}

func TestPatchHidesVariables(t *testing.T) {
	for path, ref := range map[string]Ref{
		"/data/ClusterConfiguration":       {GroupVersionKind: schema.GroupVersionKind{Kind: "ConfigMap"}, Cluster: types.NamespacedName{Name: "a"}},
		"/spec/preKubeadmCommands/0":       {GroupVersionKind: schema.GroupVersionKind{Group: "bootstrap." + coreGroup, Kind: "KubeadmConfig"}},
		"/spec/topology/variables/3/value": {GroupVersionKind: schema.GroupVersionKind{Group: coreGroup, Kind: "Cluster"}},
	} {
		patch := Patch{Ref: ref, Operations: []PatchOperation{{Op: "add", Path: path, Value: []string{"hunter2"}}}}
		if got := patch.String(); strings.Contains(got, "hunter2") || !strings.Contains(got, path) {
			t.Errorf("got %s", got)
		}
	}
}

func TestFailuresHideVariables(t *testing.T) {
	action := Create{Object: parseObject(t, patchedMachines)}
	for given, want := range map[string]string{
		`"rack" is invalid: spec.pin: Invalid value: "h2": too short`:    `"rack" is invalid: spec.pin: Invalid value: (not shown): too short`,
		`spec.commands[0]: "login \"hunter2\"" is not one of "a", "b"`:   `spec.commands[0]: (not shown) is not one of "a", "b"`,
		`the webhook denies hunter2-long, and user "hunter" of "v1.2.3"`: `the webhook denies (not shown), and user (not shown) of "v1.2.3"`,
		`.spec.name: expected list, got &{hunter2}`:                      `.spec.name: expected list`,
	} {
		if got := WithoutSecrets(errors.New(given), action).Error(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
