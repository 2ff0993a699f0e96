// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// releaseStep is the change of one release. before is nil for a new one, and after for a deleted one.
type releaseStep struct {
	before, after *helmv1.HelmReleaseProxy
	wave          int
	effect        ReleaseEffect
	// uninstalls is false if the release before stays.
	uninstalls bool
}

func (s *releaseStep) cluster() types.NamespacedName {
	release := cmp.Or(s.after, s.before)
	return types.NamespacedName{Namespace: release.Namespace, Name: release.Spec.ClusterRef.Name}
}

// removes is also true for another name or namespace.
func (s *releaseStep) removes() bool {
	return s.before != nil && (s.after == nil || charts.PlaceOf(s.before) != charts.PlaceOf(s.after))
}

// playWaves lets the controller of a chart choose its waves, and assumes that Helm succeeds. Releases that have failed stay so until their
// spec changes.
func (s *Simulator) playWaves(ctx context.Context, stepper *engine.Stepper, chart types.NamespacedName) (steps []*releaseStep, _ plan.Outcome, _ error) {
	original := map[string]*helmv1.HelmReleaseProxy{}
	for _, release := range s.releasesOf(chart) {
		original[release.Name] = release
	}
	outcome, err := s.runWaves(ctx, stepper, chart, func(wave int) bool {
		changes := s.changeCount()
		for _, release := range s.releasesOf(chart) {
			step := &releaseStep{before: original[release.Name], after: release, wave: wave}
			stored := s.Store.Find(charts.ReleaseKind.GroupKind(), client.ObjectKeyFromObject(release))
			switch {
			case release.DeletionTimestamp != nil:
				s.Store.MustModify(stored, "", func(content map[string]any) { unstructured.RemoveNestedField(content, "metadata", "finalizers") })
				step.after = nil
				if step.before != nil && step.before.DeletionTimestamp == nil {
					steps = append(steps, step)
				}
			case !charts.Ready(release) && !charts.Failed(release):
				s.assumeDeployed(stored)
				if step.before == nil || step.removes() || charts.Mark(step.before.Spec) != charts.Mark(release.Spec) {
					steps = append(steps, step)
				}
			}
		}
		return s.changeCount() != changes
	})
	return steps, outcome, err
}

func (s *Simulator) releasesOf(chart types.NamespacedName) []*helmv1.HelmReleaseProxy {
	return slices.DeleteFunc(apistore.TypedObjects[helmv1.HelmReleaseProxy](s.Store, charts.ReleaseKind), func(release *helmv1.HelmReleaseProxy) bool {
		return release.Namespace != chart.Namespace || charts.ChartOf(release) != chart.Name
	})
}

func (s *Simulator) assumeDeployed(stored *unstructured.Unstructured) {
	release := stored.DeepCopy()
	topology.Annotate(release, helmv1.InstalledAnnotation, "true")
	release.Object["status"] = toJSONValue(helmv1.HelmReleaseProxyStatus{Conditions: []metav1.Condition{{
		Type: clusterv1.ReadyCondition, Status: metav1.ConditionTrue, Reason: helmv1.HelmReleaseDeployedReason,
		ObservedGeneration: release.GetGeneration(), LastTransitionTime: metav1.NewTime(s.now),
	}}})
	s.Store.Accept(release)
}
