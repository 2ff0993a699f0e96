// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"testing"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// scaleCreator creates Scale objects for the field manager of the API server.
type scaleCreator struct{}

func (scaleCreator) Default(runtime.Object) {}
func (scaleCreator) New(schema.GroupVersionKind) (runtime.Object, error) {
	return &autoscalingv1.Scale{}, nil
}

// TestScaledReplicasAreKept records the owners with the API server's own code for the scale subresource.
func TestScaledReplicasAreKept(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := autoscalingv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	owners, err := managedfields.NewDefaultFieldManager(managedfields.NewDeducedTypeConverter(), scheme, scheme, scaleCreator{},
		autoscalingv1.SchemeGroupVersion.WithKind("Scale"), autoscalingv1.SchemeGroupVersion, "scale", nil)
	if err != nil {
		t.Fatal(err)
	}
	set := &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{
		Name: "w", UID: "w", Annotations: map[string]string{clusterv1.AutoscalerMinSizeAnnotation: "0", clusterv1.AutoscalerMaxSizeAnnotation: "4"},
		ManagedFields: []metav1.ManagedFieldsEntry{{
			Manager: "git", Operation: metav1.ManagedFieldsOperationApply, APIVersion: clusterv1.GroupVersion.String(), FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:replicas":{},"f:clusterName":{}}}`),
		}},
	}}
	have := int32(2)
	for _, next := range []int32{0, 1, 0, 2, 1, 3, 1, 0, 1} {
		hadOwner := !ReplicasUnowned(set)
		handler := managedfields.NewScaleHandler(set.ManagedFields, clusterv1.GroupVersion,
			managedfields.ResourcePathMappings{clusterv1.GroupVersion.String(): fieldpath.MakePathOrDie("spec", "replicas")})
		fields, err := handler.ToSubresource()
		if err != nil {
			t.Fatal(err)
		}
		live := &autoscalingv1.Scale{ObjectMeta: metav1.ObjectMeta{Name: "w", UID: "w", ManagedFields: fields}, Spec: autoscalingv1.ScaleSpec{Replicas: have}}
		live.SetGroupVersionKind(autoscalingv1.SchemeGroupVersion.WithKind("Scale"))
		desired := live.DeepCopy()
		desired.Spec.Replicas = next
		scaled, err := owners.Update(live, desired, "kubectl")
		if err != nil {
			t.Fatal(err)
		}
		if set.ManagedFields, err = handler.ToParent(scaled.(*autoscalingv1.Scale).ManagedFields); err != nil {
			t.Fatal(err)
		}
		if got, differs := AutoscalerReplicas(set, next, &have); differs && hadOwner {
			t.Errorf("scaled from %d to %d, but replicas become %d: %v", have, next, got, set.ManagedFields)
		}
		have = next
	}
}
