// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/randfill"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestToUnstructuredEqualsLibrary(t *testing.T) {
	type unusual struct {
		Untagged string
		Number   float64 `json:"number"`
	}
	filler := randfill.NewWithSeed(1).NilChance(0.3).NumElements(0, 2).MaxDepth(12).Funcs(
		func(v *clusterv1.JSON, _ randfill.Continue) { v.Raw = []byte(`{"a":[1,1.5,null]}`) },
		func(v *clusterv1.VariableSchema, _ randfill.Continue) { v.Malformed = `{"type":1}` },
		func(v *metav1.FieldsV1, _ randfill.Continue) { v.SetRawString(`{"f:a":{}}`) },
		func(v *resource.Quantity, c randfill.Continue) { v.Set(c.Int63()) },
	)
	for empty, direct := range map[any]bool{
		&clusterv1.Cluster{}: true, &clusterv1.ClusterClass{}: true, &clusterv1.Machine{}: true, &clusterv1.MachineDeployment{}: true,
		&controlplanev1.KubeadmControlPlane{}: true, &bootstrapv1.KubeadmConfig{}: true, &hostsv1.Host{}: true, &corev1.Node{}: true,
		&corev1.Secret{}: true, &unusual{}: false,
	} {
		for i := range 100 {
			object := reflect.New(reflect.TypeOf(empty).Elem())
			if i > 0 {
				filler.Fill(object.Interface())
			}
			want, errWant := runtime.DefaultUnstructuredConverter.ToUnstructured(object.Interface())
			got, err := toUnstructured(object.Interface())
			if err != nil || errWant != nil || !reflect.DeepEqual(want, got) {
				t.Fatalf("%T: %v, %v (-library +ours):\n%s", empty, errWant, err, cmp.Diff(want, got))
			}
			if _, ok := converterOf(object.Type())(object); direct && !ok {
				t.Fatalf("%T is left to the library", empty)
			}
		}
	}
	if got, err := toUnstructured(&unstructured.Unstructured{Object: map[string]any{"a": "b"}}); err != nil || got["a"] != "b" {
		t.Errorf("an unstructured object becomes %v, %v", got, err)
	}
}
