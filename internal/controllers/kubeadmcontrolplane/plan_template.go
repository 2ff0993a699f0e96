// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// withTemplateChange reports in MachinesUpToDate, where all Machines are up to date otherwise, that the infrastructure
// template changed after it made some of them.
func withTemplateChange(s *state, upToDate metav1.Condition) metav1.Condition {
	if upToDate.Status != metav1.ConditionTrue || !s.observed || !s.Template.OK() || s.Template.Value == nil {
		return upToDate
	}
	revision := contract.TemplateRevision(s.Template.Value)
	var outdated []string
	for _, machine := range s.active {
		infrastructure := machine.Infrastructure
		fromTemplate := infrastructure != nil && infrastructure.Metadata != nil && isFromTemplate(s.ControlPlane, infrastructure)
		if fromTemplate && !contract.SameRevision(infrastructure.Metadata.Annotations[contract.TemplateRevisionAnnotation], revision) {
			outdated = append(outdated, machine.Name)
		}
	}
	if len(outdated) == 0 {
		return upToDate
	}
	nextStep := fmt.Sprintf("replace the old Machines with \"slipway rollout restart kubeadmcontrolplane/%s -n %s\", or change the template back", s.ControlPlane.Name, s.ControlPlane.Namespace)
	return conditions.False(clusterv1.MachinesUpToDateCondition, machines.TemplateChangedReason,
		machines.TemplateChangedMessage(s.Template.Value.GetKind()+" "+s.Template.Value.GetName(), outdated, nextStep))
}
