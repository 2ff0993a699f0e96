// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"maps"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestSyncedAnnotations(t *testing.T) {
	const skip = clusterv1.MachineSetSkipPreflightChecksAnnotation
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	deployment := &clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{
		skip: "All", clusterv1.RevisionAnnotation: "2", clusterv1.OriginAnnotation: "deployment", corev1.LastAppliedConfigAnnotation: "{}",
	}}}
	set := &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(now), Annotations: map[string]string{
		"removed": "a", clusterv1.RevisionAnnotation: "1", machines.NextOrdinalAnnotation: "3", machines.RolloutAfterAnnotation: now.Format(time.RFC3339),
	}}}
	want := map[string]string{skip: "All", clusterv1.RevisionAnnotation: "1", machines.NextOrdinalAnnotation: "3"}
	if got := syncedAnnotations(deployment, set); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	set.CreationTimestamp = metav1.NewTime(now.Add(-time.Second))
	if syncedAnnotations(deployment, set)[machines.RolloutAfterAnnotation] == "" {
		t.Error("a MachineSet of a slow server loses its time, and would be replaced again")
	}
}

func TestTemplateOfClassHasDeploymentNameOnlyFromEarlierVersions(t *testing.T) {
	s := state{Snapshot: Snapshot{Cluster: &clusterv1.Cluster{}, Deployment: &clusterv1.MachineDeployment{
		ObjectMeta: metav1.ObjectMeta{Name: "workers", Labels: map[string]string{clusterv1.ClusterTopologyOwnedLabel: ""}},
	}}}
	if labels := machineTemplate(s.Snapshot, metav1.LabelSelector{}).Labels; labels[clusterv1.MachineDeploymentNameLabel] != "" {
		t.Errorf("a new template has the labels %v", labels)
	}
	labels := setLabels(s.Snapshot, metav1.LabelSelector{})
	earlier := &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{Labels: labels, ManagedFields: []metav1.ManagedFieldsEntry{{
		Manager: plan.FieldManager(name), Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: clusterv1.GroupVersion.String(),
		FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:template":{"f:metadata":{"f:labels":{"f:cluster.x-k8s.io/deployment-name":{}}}}}}`),
	}}}}
	earlier.Spec.Template.Labels, earlier.Spec.Deletion = labels, deletionOrder(s.Snapshot)
	if patch, needed := updateInPlace(s, &machineSet{MachineSet: earlier}); needed {
		t.Errorf("an earlier MachineSet changes: %v", patch)
	}
}
