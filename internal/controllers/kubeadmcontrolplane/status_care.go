// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// etcdSpaceLowCondition is nil while etcd has room. Its message has no sizes, because each change would be a write.
func etcdSpaceLowCondition(s *state) *metav1.Condition {
	const condition = controlplanev1.EtcdSpaceLowCondition
	space, known := etcdcare.Fullest(s.Etcd.Value, configuredQuota(s.ControlPlane))
	full := etcdcare.Raised(s.Etcd.Value, etcdcare.NoSpace)
	if !known {
		return conditions.Find(s.ControlPlane.Status.Conditions, condition)
	}
	if !full && space.Percent() < etcdcare.WarningPercent {
		return nil
	}
	step := nextCare(s)
	next := step.Reason
	switch {
	case next == "":
		next = "delete objects in the workload cluster, or raise " + quotaSetting(s)
	case skipsEtcdCare(s):
		next = "make room with etcdctl, or remove the annotation " + controlplanev1.SkipEtcdCareAnnotation
	case !full && !settledForCare(s):
		next = "it is defragmented when the control plane is healthy and no rollout is in progress"
	case step.Operation != nil && s.LastFailure.OfOperation(step.Operation):
		next = s.LastFailure.Message
	case step.Operation != nil:
		next = "unused space is being freed"
	case step.Blocked && full && s.Cluster != nil && builtin.IsCurrent(s.Cluster):
		next += "; then raise " + quotaSetting(s)
	}
	if full {
		return new(conditions.True(condition, controlplanev1.EtcdFullReason, etcdFull+next))
	}
	return new(conditions.True(condition, controlplanev1.EtcdNearQuotaReason,
		fmt.Sprintf("etcd has reached %d%% of its quota of %d MiB, at which it refuses writes; %s", etcdcare.WarningPercent, space.Quota>>20, next)))
}

// withSpaceWarning adds a lack of space to another warning, since a plan has only one.
func withSpaceWarning(other plan.Warning, list []metav1.Condition) plan.Warning {
	low := conditions.Find(list, controlplanev1.EtcdSpaceLowCondition)
	switch {
	case low == nil:
		return other
	case other.Reason == "":
		return plan.Warning{Reason: low.Reason, Message: low.Message, Key: low.Reason}
	}
	return plan.Warning{Reason: other.Reason, Message: other.Message + "; " + low.Message, Key: other.Key + ", " + low.Reason}
}
