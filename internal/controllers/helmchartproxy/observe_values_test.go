// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

func TestCreationTimeInValuesOutlastsAMove(t *testing.T) {
	chart := &helmv1.HelmChartProxy{}
	chart.Spec.ValuesTemplate = `id: {{ .Cluster.metadata.creationTimestamp | toDate "2006-01-02T15:04:05Z07:00" | unixEpoch }}`
	first := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "a", UID: "1", CreationTimestamp: metav1.Unix(1e9, 0)}}
	first.Status.Initialization.ControlPlaneInitialized = new(true)
	moved := first.DeepCopy()
	moved.UID, moved.CreationTimestamp = "2", metav1.Unix(2e9, 0)
	moved.Annotations = map[string]string{clusterv1.OriginAnnotation: lifecycle.Origin(first)}
	targets := []Target{{Cluster: first, Selected: true}, {Cluster: moved, Selected: true}}
	renderValues(t.Context(), nil, chart, targets)
	for _, target := range targets {
		if target.Values != "id: 1000000000" {
			t.Errorf("UID %s: got %q %s", target.Cluster.UID, target.Values, target.Problem)
		}
	}
}
