// SPDX-License-Identifier: Apache-2.0

package admission

import (
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// StrictAnnotation with the value "true" on a ClusterClass refuses Clusters that do not fit it, from all clients. The class must
// then be applied before the Clusters that depend on a change of it.
const StrictAnnotation = "slipway.dev/strict"

const likeClusterAPI = `object.metadata.?annotations[?"` + keys.AppliedAnnotation + `"].orValue("").contains("behavior=ClusterAPI ")`

// isStrict is true if the stored class is the one that the request means. A tool that applies many files may send a Cluster before
// its changed class, or dry runs of both, so it only gets warnings. These two commands change one object.
const isStrict = `(params.metadata.?annotations[?"` + StrictAnnotation + `"].orValue("") == "true" ||
	` + likeClusterAPI + ` || request.?options.?fieldManager.orValue("") in ["kubectl-edit", "kubectl-patch"])`

// policy is the variable part of a ValidatingAdmissionPolicy and its binding.
type policy struct {
	name, resource string
	// match is one expression, because a server evaluates all conditions, also after a false one.
	match string
	// withClass evaluates the policy for each ClusterClass in the namespace of the request, and also for new objects.
	withClass   bool
	action      admissionv1.ValidationAction
	variables   []admissionv1.Variable
	validations []admissionv1.Validation
}

// Objects returns the policies with their bindings.
func Objects() []client.Object {
	return slices.Concat(
		versionPolicy().objects(), kindsPolicy().objects(), pinsPolicy().objects(), referencesPolicy().objects(),
		fitPolicy("slipway-topology", admissionv1.Deny, isStrict).objects(),
		fitPolicy("slipway-topology-warnings", admissionv1.Warn, "!"+isStrict).objects(),
	)
}

func (p policy) objects() []client.Object {
	rule := admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Update},
		Rule:       admissionv1.Rule{APIGroups: []string{clusterv1.GroupVersion.Group}, APIVersions: []string{clusterv1.GroupVersion.Version}, Resources: []string{p.resource}},
	}
	spec := admissionv1.ValidatingAdmissionPolicySpec{
		FailurePolicy: new(admissionv1.Ignore), Variables: p.variables, Validations: p.validations,
		MatchConditions: []admissionv1.MatchCondition{{Name: "changed", Expression: oneLine(p.match)}},
	}
	binding := admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: p.name, ValidationActions: []admissionv1.ValidationAction{p.action}}
	if p.withClass {
		rule.Operations = append(rule.Operations, admissionv1.Create)
		spec.ParamKind = &admissionv1.ParamKind{APIVersion: clusterv1.GroupVersion.String(), Kind: clusterv1.ClusterClassKind}
		binding.ParamRef = &admissionv1.ParamRef{Selector: &metav1.LabelSelector{}, ParameterNotFoundAction: new(admissionv1.AllowAction)}
	}
	spec.MatchConstraints = &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: rule}}}
	version, name := admissionv1.SchemeGroupVersion.String(), metav1.ObjectMeta{Name: p.name}
	return []client.Object{
		&admissionv1.ValidatingAdmissionPolicy{TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicy"}, ObjectMeta: name, Spec: spec},
		&admissionv1.ValidatingAdmissionPolicyBinding{TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicyBinding"}, ObjectMeta: name, Spec: binding},
	}
}

func oneLine(expression string) string { return strings.Join(strings.Fields(expression), " ") }

func variable(name, expression string) admissionv1.Variable {
	return admissionv1.Variable{Name: name, Expression: oneLine(expression)}
}

// none requires that the list in a variable is empty. The message describes its first item, x; fallback is for messages that
// the server cannot show, such as very long ones.
func none(list, fallback, message string) admissionv1.Validation {
	return admissionv1.Validation{
		Expression: "size(variables." + list + ") == 0", Message: fallback,
		MessageExpression: oneLine("string([variables." + list + "[0]].map(x, " + message + ")[0])"),
	}
}
