// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// mayLackPods is false for a settled cluster, which then gets no request.
func mayLackPods(s Snapshot) bool {
	return conditions.Find(s.Cluster.Status.Conditions, podadmission.Condition) != nil ||
		slices.ContainsFunc(s.Addons.Addons, func(addon addons.Addon) bool { return !addon.Complete() }) ||
		slices.ContainsFunc(s.Machines, func(m *clusterv1.Machine) bool {
			ready := conditions.HasStatus(m.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue)
			return m.Status.NodeRef.IsDefined() && (!ready || inplace.RecordOf(m).Step != "" || slices.ContainsFunc(m.Status.Conditions, lacksMirrorPod))
		})
}

// lacksMirrorPod reads the conditions of static Pods, which Ready does not include.
func lacksMirrorPod(c metav1.Condition) bool { return c.Reason == controlplanev1.DoesNotExistReason }

func admissionCondition(s state) []metav1.Condition {
	switch last := conditions.Find(s.Cluster.Status.Conditions, podadmission.Condition); {
	case s.Addons == nil:
	case s.Webhook == nil && last != nil: // a restart of the controllers costs no write
		return append([]metav1.Condition{*last}, podadmission.FactsIn(s.Cluster.Status.Conditions)...)
	case s.Webhook != nil && s.Webhook.Name != "":
		return s.Webhook.Refusal()
	}
	return nil
}
