// SPDX-License-Identifier: Apache-2.0

package machinehealthcheck

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func usesTemplate(healthCheck *clusterv1.MachineHealthCheck) bool {
	return healthCheck.Spec.Remediation.TemplateRef.Name != ""
}

// templateRef returns the template for remediation objects; zero if there is none. The version in the reference does not
// matter, because the contract determines it.
func templateRef(healthCheck *clusterv1.MachineHealthCheck) contract.Ref {
	if !usesTemplate(healthCheck) {
		return contract.Ref{}
	}
	field := healthCheck.Spec.Remediation.TemplateRef
	return contract.Ref{APIGroup: schema.FromAPIVersionAndKind(field.APIVersion, field.Kind).Group, Kind: field.Kind, Name: field.Name}
}

// requestRef returns the remediation object of a Machine; zero if none can be created.
func requestRef(healthCheck *clusterv1.MachineHealthCheck, machineName string) contract.Ref {
	template := templateRef(healthCheck)
	kind := contract.ClonedKind(schema.GroupVersionKind{Kind: template.Kind}).Kind
	if template.IsZero() || kind == template.Kind {
		return contract.Ref{}
	}
	return contract.Ref{APIGroup: template.APIGroup, Kind: kind, Name: machineName}
}

// findTemplateProblem explains why no remediation object can be created; empty if one can, or if none is needed.
func findTemplateProblem(s Snapshot) string {
	if !usesTemplate(s.HealthCheck) {
		return ""
	}
	field := s.HealthCheck.Spec.Remediation.TemplateRef
	template := fmt.Sprintf("%s %s/%s from spec.remediation.templateRef", field.Kind, s.HealthCheck.Namespace, field.Name)
	switch {
	case requestRef(s.HealthCheck, "").IsZero():
		return template + " is not a template, because its kind does not end in Template; correct the reference"
	case !s.Template.OK():
		return template + " cannot be read: " + s.Template.Err
	case s.Template.Value == nil:
		return template + " does not exist; create it, or correct the reference"
	case !s.Requests.OK():
		return fmt.Sprintf("%s objects of the template %s cannot be read: %s", requestRef(s.HealthCheck, "").Kind, field.Name, s.Requests.Err)
	}
	if _, err := contract.FromTemplate(s.Template.Value, contract.CloneOptions{}); err != nil {
		return err.Error() + "; correct the template"
	}
	return ""
}

// applyExternallyRemediated applies the condition for a remediation object. After the remediation controller has set another
// reason, the condition belongs to it.
func applyExternallyRemediated(s state, machine *clusterv1.Machine) []plan.Action {
	wanted := conditions.False(clusterv1.ExternallyRemediatedCondition, clusterv1.WaitingForRemediationReason, "")
	if s.templateProblem != "" {
		wanted.Reason, wanted.Message = clusterv1.RemediationTemplateNotFoundReason, s.templateProblem
	} else if problem := requestProblem(s, machine); problem != "" {
		wanted.Reason, wanted.Message = clusterv1.RemediationRequestCreationFailedReason, problem
	}
	current := conditions.Find(machine.Status.Conditions, clusterv1.ExternallyRemediatedCondition)
	_, creates := newRequest(s, machine)
	switch {
	case current == nil:
	case current.Status == metav1.ConditionTrue && creates:
		// This is the result of an earlier remediation object.
	case current.Status == metav1.ConditionFalse && slices.Contains(ourReasons, current.Reason) && (current.Reason != wanted.Reason || current.Message != wanted.Message):
	default:
		return nil
	}
	return []plan.Action{applyCondition(s.Snapshot, machine, aspectExternal, wanted, "it is unhealthy")}
}

// ourReasons are the reasons of ExternallyRemediated that this controller sets.
var ourReasons = []string{
	clusterv1.WaitingForRemediationReason, clusterv1.RemediationTemplateNotFoundReason, clusterv1.RemediationRequestCreationFailedReason,
}

// newRequest creates the remediation object of a Machine if it does not exist.
func newRequest(s state, machine *clusterv1.Machine) (create plan.Create, needed bool) {
	if !s.external || s.templateProblem != "" || s.Requests.Value[machine.Name] != nil {
		return plan.Create{}, false
	}
	request, err := contract.FromTemplate(s.Template.Value, contract.CloneOptions{
		Namespace: machine.Namespace, Name: machine.Name,
		Labels: map[string]string{clusterv1.ClusterNameLabel: machine.Spec.ClusterName},
		Owner:  *plan.OwnerReference(machineKind, machine, true),
	})
	if err != nil {
		// f.templateProblem reports an invalid template.
		return plan.Create{}, false
	}
	return plan.Create{Object: request, Reason: "Machine " + machine.Name + " is unhealthy"}, true
}

// requestProblem explains why the remediation object of a Machine could not be created; empty if there is no problem.
func requestProblem(s state, machine *clusterv1.Machine) string {
	if !s.external || s.templateProblem != "" {
		return ""
	}
	if existing := s.Requests.Value[machine.Name]; existing != nil {
		if ownedBy(existing, machine) {
			return ""
		}
		return fmt.Sprintf("%s %s/%s exists already, but does not belong to Machine %s; delete or rename it", existing.GetKind(), existing.GetNamespace(), existing.GetName(), machine.Name)
	}
	if create, needed := newRequest(s, machine); needed && s.LastFailure.Of(create) {
		return fmt.Sprintf("%s failed: %s", s.LastFailure.Action, s.LastFailure.Message)
	}
	return ""
}

// deleteRequest deletes the remediation object of a Machine.
func deleteRequest(s Snapshot, machine *clusterv1.Machine) []plan.Action {
	existing := s.Requests.Value[machine.Name]
	if existing == nil || existing.GetDeletionTimestamp() != nil || !ownedBy(existing, machine) {
		return nil
	}
	return []plan.Action{plan.Delete{
		Ref: plan.RefTo(existing.GroupVersionKind(), existing), Takes: plan.Nothing,
		Reason: "Machine " + machine.Name + " needs no remediation any more", NoEvent: true},
	}
}

func ownedBy(object *contract.Object, machine *clusterv1.Machine) bool {
	return slices.ContainsFunc(object.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return owner.UID == machine.UID })
}
