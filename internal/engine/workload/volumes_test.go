// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"errors"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

func checkVolumes(t *testing.T, c *Connections, writes client.Client, events <-chan engine.WorkloadEvent) {
	t.Helper()
	await := func(want string, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		awaitEvent(t, events, "the volumes "+want, func() bool {
			list, known := c.LocalVolumes(demo, "a")
			return known && fmt.Sprint(list) == want
		})
	}
	onHost := []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{"a"}}}
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv"}, Spec: corev1.PersistentVolumeSpec{
		Capacity:               corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")},
		AccessModes:            []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/data"}},
		ClaimRef:               &corev1.ObjectReference{Namespace: "shop", Name: "data"},
		NodeAffinity:           &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: onHost}}}},
	}}
	volume.Annotations = map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner} // only these can be stranded
	err := writes.Create(t.Context(), volume)
	c.LocalVolumes(demo, "a") // starts the watch
	await("[shop/data]", err)
	if stranded, known := c.StrandedVolumes(demo); !known || fmt.Sprint(stranded) != "map[a:[shop/data]]" {
		t.Errorf("without a Node, the stranded volumes are %v (known: %t)", stranded, known)
	}
	volume.Status.Phase = corev1.VolumeReleased
	await("[pv (retained from shop/data)]", writes.Status().Update(t.Context(), volume))
	volume.Finalizers = nil
	await("[]", errors.Join(writes.Update(t.Context(), volume), writes.Delete(t.Context(), volume)))
}
