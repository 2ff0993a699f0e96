// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"fmt"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// SystemRules are the rights of Server in kube-system.
func SystemRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"create"}},
		{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{Name}, Verbs: []string{"get", "update"}},
	}
}

// ClusterRules are the rights of Server for objects without a namespace. Policy limits the writes.
func ClusterRules(crds []*apiextensionsv1.CustomResourceDefinition) []rbacv1.PolicyRule {
	var names []string
	for _, crd := range crds {
		names = append(names, crd.Name)
	}
	return []rbacv1.PolicyRule{
		{APIGroups: []string{apiextensionsv1.GroupName}, Resources: []string{"customresourcedefinitions"}, ResourceNames: names, Verbs: []string{"patch"}},
		{APIGroups: []string{admissionv1.GroupName}, Resources: []string{"validatingwebhookconfigurations"}, ResourceNames: []string{Name}, Verbs: []string{"get", "patch"}},
	}
}

// Policy allows these users to change only the CA bundles. With other rules, the admission webhook would get every Secret.
func Policy(users []string) (*admissionv1.ValidatingAdmissionPolicy, *admissionv1.ValidatingAdmissionPolicyBinding) {
	rule := func(group, resource string) admissionv1.NamedRuleWithOperations {
		return admissionv1.NamedRuleWithOperations{RuleWithOperations: admissionv1.RuleWithOperations{
			Operations: []admissionv1.OperationType{admissionv1.Update},
			Rule:       admissionv1.Rule{APIGroups: []string{group}, APIVersions: []string{"*"}, Resources: []string{resource}},
		}}
	}
	// equalExcept compares two objects without one field.
	equalExcept := func(name, path string) string {
		return fmt.Sprintf(`dyn(object)%[2]s.all(k, k == "%[1]s" || dyn(object)%[2]s[?k] == dyn(oldObject)%[2]s[?k]) && `+
			`dyn(oldObject)%[2]s.all(k, k == "%[1]s" || k in dyn(object)%[2]s)`, name, path)
	}
	only := func(kind string, parts ...string) admissionv1.Validation {
		return admissionv1.Validation{
			Expression: fmt.Sprintf(`request.kind.kind != "%s" || %s`, kind, strings.Join(parts, " && ")),
			Message:    "slipway: the controllers change only the caBundle of a " + kind, Reason: new(metav1.StatusReasonForbidden),
		}
	}
	typeMeta := func(kind string) metav1.TypeMeta {
		return metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: kind}
	}
	policy := &admissionv1.ValidatingAdmissionPolicy{
		TypeMeta: typeMeta("ValidatingAdmissionPolicy"), ObjectMeta: metav1.ObjectMeta{Name: Name},
		Spec: admissionv1.ValidatingAdmissionPolicySpec{
			FailurePolicy: new(admissionv1.Fail),
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{
				rule(apiextensionsv1.GroupName, "customresourcedefinitions"), rule(admissionv1.GroupName, "validatingwebhookconfigurations"),
			}},
			MatchConditions: []admissionv1.MatchCondition{{Name: "controllers", Expression: fmt.Sprintf(`request.userInfo.username in ["%s"]`, strings.Join(users, `", "`))}},
			Validations: []admissionv1.Validation{
				{
					Expression: "object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?labels == oldObject.metadata.?labels",
					Message:    "slipway: the controllers change neither the owners nor the labels of this object", Reason: new(metav1.StatusReasonForbidden),
				},
				only("CustomResourceDefinition", equalExcept("conversion", ".spec"), equalExcept("caBundle", ".spec.conversion.webhook.clientConfig")),
				only("ValidatingWebhookConfiguration", "size(dyn(object).webhooks) == 1", equalExcept("clientConfig", ".webhooks[0]"), equalExcept("caBundle", ".webhooks[0].clientConfig")),
			},
		},
	}
	return policy, &admissionv1.ValidatingAdmissionPolicyBinding{
		TypeMeta: typeMeta("ValidatingAdmissionPolicyBinding"), ObjectMeta: metav1.ObjectMeta{Name: Name},
		Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny}},
	}
}
