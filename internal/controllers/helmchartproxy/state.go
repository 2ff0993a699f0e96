// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

var clusterKind = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)

func (t Target) name() string {
	if t.Cluster == nil {
		return t.Release.Spec.ClusterRef.Name
	}
	return t.Cluster.Name
}

// initialized is also false while a lost status is rebuilt, from which a template would get wrong values.
func (t Target) initialized() bool {
	done := t.Cluster.Status.Initialization
	return ptr.Deref(done.ControlPlaneInitialized, false) && (ptr.Deref(done.InfrastructureProvisioned, false) || !t.Cluster.Spec.InfrastructureRef.IsDefined())
}

func (t Target) paused() bool {
	return t.Cluster != nil && (ptr.Deref(t.Cluster.Spec.Paused, false) || metav1.HasAnnotation(t.Cluster.ObjectMeta, clusterv1.PausedAnnotation)) ||
		t.Release != nil && metav1.HasAnnotation(t.Release.ObjectMeta, clusterv1.PausedAnnotation)
}

func (t Target) available() bool {
	return conditions.HasStatus(t.Cluster.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue)
}

func (t Target) healthy() bool { return t.Release != nil && charts.Ready(t.Release) && t.available() }

func (t Target) installed() bool { return t.Release != nil && charts.Installed(t.Release) }

func (t Target) inWave() bool {
	return t.Release != nil && metav1.HasAnnotation(t.Release.ObjectMeta, helmv1.WaveAnnotation)
}

func names(targets []Target) string {
	list := make([]string, len(targets))
	for i, target := range targets {
		list[i] = target.name()
	}
	return plan.JoinFirst(list, 3, ", ")
}
