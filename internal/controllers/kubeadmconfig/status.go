// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func status(s Snapshot, outcome plan.Outcome) bootstrapv1.KubeadmConfigStatus {
	result := bootstrapv1.KubeadmConfigStatus{ObservedGeneration: s.Config.Generation}
	available := dataSecretCreated(s) || (s.DataSecret != nil && ownsSecret(s, s.DataSecret))
	if available {
		result.Initialization.DataSecretCreated = &available
		result.DataSecretName = cmp.Or(recordedDataSecret(s), s.Config.Name)
	}
	certificates := certificatesAvailable(s, outcome, available)
	// The data of a MachinePool becomes useless if it cannot be updated.
	data := dataSecretAvailable(s, outcome, available && (s.Pool == nil || outcome.Kind != plan.Blocked))
	ready := conditions.Summary(clusterv1.ReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason},
		conditions.Part{Type: bootstrapv1.CertificatesAvailableCondition, Condition: &certificates},
		conditions.Part{Type: bootstrapv1.DataSecretAvailableCondition, Condition: &data},
	)
	result.Conditions = conditions.Update(s.Config.Status.Conditions, s.Config.Generation, s.Now, append(machines.WithIgnoredFields(ready, data.Message),
		certificates,
		data,
		lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.Config)),
	)...)
	return result
}

// certificatesAvailable is true once the bootstrap data contains the certificates. It is Unknown while
// they have not been read.
func certificatesAvailable(s Snapshot, outcome plan.Outcome, available bool) metav1.Condition {
	const condition = bootstrapv1.CertificatesAvailableCondition
	if available {
		return conditions.True(condition, clusterv1.AvailableReason, "")
	}
	if s.Certificates == nil && (s.Config.DeletionTimestamp != nil || s.Machine != nil && isDeleting(s) ||
		s.Cluster != nil && s.Cluster.DeletionTimestamp != nil) {
		return conditions.Unknown(condition, clusterv1.AvailableUnknownReason, "not checked: "+causeMessage(s, outcome))
	}
	if s.Certificates == nil {
		return conditions.Unknown(condition, clusterv1.AvailableUnknownReason, "not checked yet: "+causeMessage(s, outcome))
	}
	for _, purpose := range requiredPurposes(s) {
		if certificate := s.Certificates[purpose]; certificate.Missing || certificate.StaleOwner != "" || certificate.Problem != "" {
			return conditions.False(condition, clusterv1.NotAvailableReason, causeMessage(s, outcome))
		}
	}
	return conditions.True(condition, clusterv1.AvailableReason, "")
}

func dataSecretAvailable(s Snapshot, outcome plan.Outcome, available bool) metav1.Condition {
	const condition = bootstrapv1.DataSecretAvailableCondition
	if available {
		return conditions.True(condition, clusterv1.AvailableReason, ignoredFields(s))
	}
	return conditions.False(condition, clusterv1.NotAvailableReason, causeMessage(s, outcome))
}

// ignoredFields lists the fields of the KubeadmConfig without effect. It stays as it was when the
// bootstrap data is not read any more.
func ignoredFields(s Snapshot) string {
	if s.DataSecret != nil {
		return s.DataSecret.Annotations[ignoredAnnotation]
	}
	was := conditions.Find(s.Config.Status.Conditions, bootstrapv1.DataSecretAvailableCondition)
	if was == nil || was.Status != metav1.ConditionTrue {
		return ""
	}
	return was.Message
}

// causeMessage explains why an object does not exist yet: the last failure, or else the outcome of the
// plan.
func causeMessage(s Snapshot, outcome plan.Outcome) string {
	switch {
	case s.LastFailure != nil:
		return s.LastFailure.Message
	case outcome.Message != "":
		return outcome.Message
	default:
		return outcome.Reason
	}
}
