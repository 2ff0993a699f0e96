// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// Step is a phase in the creation of a cluster.
type Step struct {
	Title string
	Done  bool
	// Detail is the progress of a step that is not done.
	Detail string
	// Cause is the message of a condition. These read as failures in each normal start, so it is shown only when the progress stalls.
	Cause string
}

func AllDone(list []Step) bool {
	return !slices.ContainsFunc(list, func(s Step) bool { return !s.Done })
}

// ChangingCondition returns the condition that reports a change of a healthy object, certificates that a user has to
// renew, fields without effect, or add-ons that are not ready; nil for none.
func ChangingCondition(all []metav1.Condition) *metav1.Condition {
	for _, name := range []string{
		clusterv1.RotatingAuthoritiesCondition,
		clusterv1.RemediatingCondition, clusterv1.UpdatingCondition, clusterv1.RollingOutCondition, clusterv1.ScalingDownCondition, clusterv1.ScalingUpCondition,
		clusterv1.CertificatesExpiringCondition, clusterv1.FieldsIgnoredCondition,
	} {
		if found := conditions.Find(all, name); found != nil && (found.Status == metav1.ConditionTrue || found.Reason == clusterv1.InPlaceUpdateFailedReason) {
			return found
		}
	}
	return findCondition(all, func(c metav1.Condition) bool { return IsAboutAddons(c) && c.Status == metav1.ConditionFalse })
}
