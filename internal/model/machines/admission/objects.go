// SPDX-License-Identifier: Apache-2.0

package admission

import (
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	ipamv1 "github.com/slipway-project/slipway/api/ipam/v1beta2"
)

// Objects returns the policies with their bindings.
func Objects() []client.Object {
	return slices.Concat(annotationPolicy(), settingPolicy(), taintPolicy(), addressPolicy())
}

func annotationPolicy() []client.Object {
	checks := strings.Join([]string{
		string(clusterv1.MachineSetPreflightCheckAll), string(clusterv1.MachineSetPreflightCheckControlPlaneIsStable),
		string(clusterv1.MachineSetPreflightCheckControlPlaneVersionSkew), string(clusterv1.MachineSetPreflightCheckKubeadmVersionSkew),
		string(clusterv1.MachineSetPreflightCheckKubernetesVersionSkew),
	}, "|")
	const number, noBound = `^[+]?[0-9]{1,9}$`, "is no number of machines, so it has no effect: set a whole number such as 3"
	policy, binding := warning("slipway-annotation-warnings", clusterv1.GroupVersion, []string{"machinedeployments", "machinepools", "machinesets"},
		annotationMatches(clusterv1.MachineSetSkipPreflightChecksAnnotation, fmt.Sprintf(`^( *(%[1]s) *(, *(%[1]s) *)*)?$`, checks),
			"names an unknown check, which has no effect: list some of "+strings.ReplaceAll(checks, "|", ", ")),
		annotationMatches(clusterv1.AutoscalerMinSizeAnnotation, number, noBound),
		annotationMatches(clusterv1.AutoscalerMaxSizeAnnotation, number, noBound),
		autoscalerHasSelector(),
	)
	return []client.Object{policy, binding}
}

// autoscalerHasSelector warns the client that adds the annotation. The autoscaler reads spec.selector, and not the one in the status.
func autoscalerHasSelector() admissionv1.Validation {
	return admissionv1.Validation{
		Expression: fmt.Sprintf(`!object.metadata.?annotations[?%[1]q].hasValue() || oldObject != null && oldObject.metadata.?annotations[?%[1]q].hasValue() || `+
			`!has(dyn(object).spec.selector) || dyn(object).spec.selector.exists(k, size(dyn(object).spec.selector[k]) > 0)`, clusterv1.AutoscalerMaxSizeAnnotation),
		Message: "spec.selector is empty, so the autoscaler counts all Machines of the cluster for this group: " +
			"create the group with a label of its own in spec.selector.matchLabels and spec.template.metadata.labels",
	}
}

// annotationMatches accepts an unchanged value, so that only the client that sets it gets the warning.
func annotationMatches(name, pattern, problem string) admissionv1.Validation {
	return admissionv1.Validation{
		Expression: fmt.Sprintf(`!has(object.metadata.annotations) || !(%[1]q in object.metadata.annotations) || object.metadata.annotations[%[1]q].matches(%[2]q) || `+
			`oldObject != null && oldObject.metadata.?annotations[?%[1]q] == object.metadata.?annotations[?%[1]q]`, name, pattern),
		Message: "annotation " + name + " " + problem,
	}
}

// taintPolicy selects only Machines that users create. The CRDs of the other Machines' owners refuse the taint.
func taintPolicy() []client.Object {
	const taint = "node-role.kubernetes.io/control-plane"
	policy, binding := warning("slipway-taint-warnings", clusterv1.GroupVersion, []string{"machines"}, admissionv1.Validation{
		Expression: fmt.Sprintf(`object.spec.?taints.orValue([]).all(t, t.key != %[1]q) || oldObject != null && oldObject.spec.?taints.orValue([]).exists(t, t.key == %[1]q)`, taint),
		Message:    "spec.taints: " + taint + " is for machines of the control plane, and this Machine is a worker: choose another key",
	})
	selector := &metav1.LabelSelector{}
	for _, label := range []string{clusterv1.MachineControlPlaneLabel, clusterv1.MachineSetNameLabel, clusterv1.MachinePoolNameLabel} {
		selector.MatchExpressions = append(selector.MatchExpressions, metav1.LabelSelectorRequirement{Key: label, Operator: metav1.LabelSelectorOpDoesNotExist})
	}
	policy.Spec.MatchConstraints.ObjectSelector = selector
	return []client.Object{policy, binding}
}

// addressPolicy is evaluated for each IPAddressClaim in the namespace, because a binding cannot select one by a field of the request.
func addressPolicy() []client.Object {
	policy, binding := warning("slipway-address-warnings", ipamv1.GroupVersion, []string{"ipaddresses"}, admissionv1.Validation{
		Expression: `params.metadata.name != object.spec.claimRef.name || params.spec.poolRef == object.spec.poolRef`,
		Message:    "spec.poolRef is another pool than the one that the IPAddressClaim of spec.claimRef asks for: delete the address, and allocate one from that pool",
	})
	policy.Spec.MatchConstraints.ResourceRules[0].Operations = []admissionv1.OperationType{admissionv1.Create} // its spec is immutable
	policy.Spec.ParamKind = &admissionv1.ParamKind{APIVersion: ipamv1.GroupVersion.String(), Kind: "IPAddressClaim"}
	binding.Spec.ParamRef = &admissionv1.ParamRef{Selector: &metav1.LabelSelector{}, ParameterNotFoundAction: new(admissionv1.AllowAction)}
	return []client.Object{policy, binding}
}

// warning returns a policy for writes in any API version, except for the subresources status and scale.
func warning(name string, group schema.GroupVersion, resources []string, validations ...admissionv1.Validation) (*admissionv1.ValidatingAdmissionPolicy, *admissionv1.ValidatingAdmissionPolicyBinding) {
	version, metadata := admissionv1.SchemeGroupVersion.String(), metav1.ObjectMeta{Name: name}
	rule := admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
		Rule:       admissionv1.Rule{APIGroups: []string{group.Group}, APIVersions: []string{group.Version}, Resources: resources},
	}
	policy := &admissionv1.ValidatingAdmissionPolicy{
		TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicy"}, ObjectMeta: metadata,
		Spec: admissionv1.ValidatingAdmissionPolicySpec{
			FailurePolicy: new(admissionv1.Ignore), Validations: validations,
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: rule}}},
		},
	}
	return policy, &admissionv1.ValidatingAdmissionPolicyBinding{
		TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicyBinding"}, ObjectMeta: metadata,
		Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Warn}},
	}
}
