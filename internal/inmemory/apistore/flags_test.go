// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// A flag whose value was edited after an apply causes a conflict, and force settles it.
func TestEditedFlag(t *testing.T) {
	s := newStore(t)
	object := func(flags string) *unstructured.Unstructured {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal(fmt.Appendf(nil, `
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlane
metadata: {namespace: default, name: demo}
spec: {version: v1.36.3, kubeadmConfigSpec: {clusterConfiguration: {apiServer: {extraArgs: %s}}}}
`, flags), &object.Object); err != nil {
			t.Fatal(err)
		}
		return object
	}
	const applied = `[{name: audit-log-maxage, value: "7"}]`
	if _, err := s.ApplyObject(object(applied), "kubectl", false, ""); err != nil {
		t.Fatal(err)
	}
	edit := client.RawPatch(types.JSONPatchType, []byte(`[{"op": "replace", "path": "/spec/kubeadmConfigSpec/clusterConfiguration/apiServer/extraArgs/0/value", "value": "14"}]`))
	if err := s.Patch(t.Context(), object("[]"), edit, client.FieldOwner("kubectl-patch")); err != nil {
		t.Fatal(err)
	}
	if _, err := s.ApplyObject(object(applied), "kubectl", false, ""); !apierrors.IsConflict(err) {
		t.Errorf("apply: got %v, want a conflict", err)
	}
	forced, err := s.ApplyObject(object(applied), "kubectl", true, "")
	if err != nil {
		t.Fatal(err)
	}
	flags, _, _ := unstructured.NestedSlice(forced.Object, "spec", "kubeadmConfigSpec", "clusterConfiguration", "apiServer", "extraArgs")
	if got := fmt.Sprint(flags); got != "[map[name:audit-log-maxage value:7]]" {
		t.Errorf("flags after an apply with force: %s", got)
	}
}
