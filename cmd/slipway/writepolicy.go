// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
)

// writePolicyObjects limits the writes of the controllers outside their own API groups. RBAC cannot restrict the types of Secrets or
// the names of new objects: with its rules alone, the controllers could create a token of any service account.
func writePolicyObjects() []client.Object {
	const name = roleName + "-writes"
	fail, forbidden := admissionv1.Fail, metav1.StatusReasonForbidden
	rule := func(group string, resources ...string) admissionv1.NamedRuleWithOperations {
		return admissionv1.NamedRuleWithOperations{RuleWithOperations: admissionv1.RuleWithOperations{
			Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update, admissionv1.Delete},
			Rule:       admissionv1.Rule{APIGroups: []string{group}, APIVersions: []string{"*"}, Resources: resources},
		}}
	}
	// Other resources pass each expression.
	only := func(resource, expression, message string) admissionv1.Validation {
		return admissionv1.Validation{Expression: fmt.Sprintf(`request.resource.resource != "%s" || %s`, resource, expression), Message: "slipway: " + message, Reason: &forbidden}
	}
	own := fmt.Sprintf(`(request.namespace == "%s" && variables.object.metadata.name.matches("^%s($|[.-])"))`, metav1.NamespaceSystem, roleName)
	return []client.Object{
		&admissionv1.ValidatingAdmissionPolicy{
			TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicy"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec: admissionv1.ValidatingAdmissionPolicySpec{
				FailurePolicy: &fail,
				MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{
					rule("", "secrets", "configmaps"), rule("coordination.k8s.io", "leases"),
					rule("certificates.k8s.io", "certificatesigningrequests", "certificatesigningrequests/status"),
				}},
				MatchConditions: []admissionv1.MatchCondition{
					{Name: "controllers", Expression: fmt.Sprintf(`request.userInfo.username in ["%s"]`, strings.Join(controllerUsers(), `", "`))},
				},
				Variables: []admissionv1.Variable{{Name: "object", Expression: "object == null ? oldObject : object"}},
				Validations: []admissionv1.Validation{
					only("secrets", fmt.Sprintf(`variables.object.type == "%s" || variables.object.type.startsWith("slipway.dev/")`, clusterv1.ClusterSecretType),
						fmt.Sprintf("the controllers write only Secrets of the types %s and slipway.dev/...", clusterv1.ClusterSecretType)),
					only("configmaps", fmt.Sprintf(`variables.object.metadata.name == "%s" || variables.object.metadata.name.endsWith("-lock") || %s`, network.ConfigMapName, own),
						fmt.Sprintf("the controllers write only the ConfigMaps %s and CLUSTER-lock, and their own in %s", network.ConfigMapName, metav1.NamespaceSystem)),
					only("leases", own, "the controllers write only their own Leases"),
					only("certificatesigningrequests", fmt.Sprintf(`variables.object.spec.signerName == "%s"`, personal.SignerName),
						"the controllers write only the CertificateSigningRequests of their own signer"),
				},
			},
		},
		&admissionv1.ValidatingAdmissionPolicyBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicyBinding"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec:       admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny}},
		},
	}
}
