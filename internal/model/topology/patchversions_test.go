// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const patchesOfBothVersions = `
- selector: {apiVersion: %[1]s/v1beta1, kind: KubeadmConfigTemplate, matchResources: {controlPlane: true}}
  jsonPatches:
  - {op: add, path: /spec/template/spec/joinConfiguration/nodeRegistration/kubeletExtraArgs/max-pods, value: "50"}
  - {op: add, path: /spec/template/spec/preKubeadmCommands/-, value: old}
  - {op: replace, path: /spec/template/spec/format, value: cloud-config}
  - {op: remove, path: /spec/template/spec/files}
- selector: {apiVersion: %[1]s/v1beta2, kind: KubeadmConfigTemplate, matchResources: {controlPlane: true}}
  jsonPatches:
  - {op: add, path: /spec/template/spec/preKubeadmCommands, value: [new]}
`

func TestPatchesInTheVersionOfTheReference(t *testing.T) {
	patch := func(group, version string, definitions int) (string, error) {
		class, template := &clusterv1.ClusterClass{Spec: clusterv1.ClusterClassSpec{Patches: make([]clusterv1.ClusterClassPatch, 1)}}, &unstructured.Unstructured{}
		if err := yaml.Unmarshal(fmt.Appendf(nil, patchesOfBothVersions, group), &class.Spec.Patches[0].Definitions); err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal([]byte(`{apiVersion: `+group+`/v1beta2, kind: KubeadmConfigTemplate, metadata: {name: a},
  spec: {template: {spec: {joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: v, value: "2"}]}}}}}}`), template); err != nil {
			t.Fatal(err)
		}
		class.Spec.Patches[0].Definitions = class.Spec.Patches[0].Definitions[:definitions]
		result, err := new(patcher).patched(class, template, group+"/"+version, use{controlPlane: true}, nil)
		if err != nil {
			return "", err
		}
		spec, _, _ := unstructured.NestedMap(result.Object, "spec", "template", "spec")
		return fmt.Sprint(result.GetAPIVersion(), " ", result.GetAnnotations(), spec), nil
	}
	const group = "bootstrap.cluster.x-k8s.io"
	for version, want := range map[string]string{
		"v1beta1": "map[format:cloud-config joinConfiguration:map[nodeRegistration:map[kubeletExtraArgs:[map[name:max-pods value:50] map[name:v value:2]]]] preKubeadmCommands:[old]]",
		"v1beta2": "map[joinConfiguration:map[nodeRegistration:map[kubeletExtraArgs:[map[name:v value:2]]]] preKubeadmCommands:[new]]",
	} {
		got, err := patch(group, version, 2)
		if diff := cmp.Diff(group+"/v1beta2 map[] "+want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", version, err, diff)
		}
	}
	if got, err := patch("example.com", "v1beta1", 2); err != nil || !strings.Contains(got, "preKubeadmCommands:[new]") {
		t.Errorf("a kind of another provider with patches for both versions: %s, %v", got, err)
	}
	if _, err := patch("example.com", "v1beta1", 1); err == nil || !strings.Contains(err.Error(), "the class gets it in example.com/v1beta2") {
		t.Errorf("a kind of another provider: %v", err)
	}
}
