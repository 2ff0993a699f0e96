// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// fence returns a policy that refuses to start the managers and to create their webhooks again, as a GitOps tool or an operator would.
// It also refuses to delete their CRDs, as such a tool would when the retired providers are removed from it.
func fence(r *record) []client.Object {
	rule := func(group string, operation admissionv1.OperationType, names []string, resources ...string) admissionv1.NamedRuleWithOperations {
		return admissionv1.NamedRuleWithOperations{ResourceNames: names, RuleWithOperations: admissionv1.RuleWithOperations{
			Operations: []admissionv1.OperationType{operation},
			Rule:       admissionv1.Rule{APIGroups: []string{group}, APIVersions: []string{"v1"}, Resources: resources},
		}}
	}
	var rules []admissionv1.NamedRuleWithOperations
	var managers []string
	for _, m := range r.Managers {
		rules = append(rules, rule(appsv1.GroupName, admissionv1.Update, []string{m.Name}, "deployments", "deployments/scale"),
			rule(appsv1.GroupName, admissionv1.Create, []string{m.Name}, "deployments"))
		managers = append(managers, strconv.Quote(m.key().String()))
	}
	for _, webhook := range r.Webhooks {
		rules = append(rules, rule(admissionv1.GroupName, admissionv1.Create, []string{webhook.GetName()}, strings.ToLower(webhook.GetKind())+"s"))
	}
	for _, crd := range r.CRDs {
		rules = append(rules, rule(apiextensionsv1.GroupName, admissionv1.Delete, []string{crd.GetName()}, "customresourcedefinitions"))
	}
	return []client.Object{
		&admissionv1.ValidatingAdmissionPolicy{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: admissionv1.ValidatingAdmissionPolicySpec{
			FailurePolicy: new(admissionv1.Fail), MatchConstraints: &admissionv1.MatchResources{ResourceRules: rules},
			Validations: []admissionv1.Validation{{
				Expression: `request.operation != "DELETE"`,
				Message: "slipway: Slipway uses this CRD, and its deletion would delete the objects of all clusters; remove the provider without pruning its CRDs, " +
					"or uninstall after: kubectl delete validatingadmissionpolicybinding " + name,
				Reason: new(metav1.StatusReasonForbidden),
			}, {
				Expression: fmt.Sprintf(`request.operation == "DELETE" || request.resource.group == "apps" && (!((request.namespace + "/" + request.name) in [%s]) || `+
					`dyn(object).spec.?replicas.orValue(0) == 0)`, strings.Join(managers, ", ")),
				Message: "slipway: Slipway has replaced this provider, and both must not run; to return to it, run: slipway adopt --undo",
				Reason:  new(metav1.StatusReasonForbidden),
			}},
		}},
		&admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
		}},
	}
}

// CheckControllersMayRun returns an error if Cluster API's managers run, or may start, beside Slipway's core controllers. It ignores
// objects that the user may not read, as controllers with rights in some namespaces only.
func CheckControllersMayRun(ctx context.Context, c client.Reader) error {
	stored, err := recordReference.get(ctx, c)
	if err != nil && !apierrors.IsForbidden(err) {
		return err
	}
	if stored != nil && text(stored, "data", phaseKey) != phaseAdopted {
		return errors.New("slipway adopt has not finished on this management cluster; complete it, or its --undo, by running it again")
	}
	crd, err := crdReference(clusterCRD).get(ctx, c)
	if err != nil && !apierrors.IsForbidden(err) {
		return err
	}
	// Any user may set the label of a provider, so only the namespace that serves the kind counts.
	namespace := text(crd, "spec", "conversion", "webhook", "clientConfig", "service", "namespace")
	if namespace == "" {
		return nil
	}
	deployments := &appsv1.DeploymentList{}
	if err := c.List(ctx, deployments, client.InNamespace(namespace)); err != nil && !apierrors.IsForbidden(err) {
		return fmt.Errorf("look for the managers of Cluster API: %w", err)
	}
	for _, d := range deployments.Items {
		if isReplaced(&d) && (ptr.Deref(d.Spec.Replicas, 1) > 0 || d.Status.Replicas > 0) {
			return fmt.Errorf("Deployment %s/%s runs Cluster API's controllers; replace them with slipway adopt, or run only providers with --disable=core",
				d.Namespace, d.Name)
		}
	}
	return nil
}

// text returns a field; empty if the object is nil or lacks it.
func text(object *unstructured.Unstructured, path ...string) string {
	if object == nil {
		return ""
	}
	value, _, _ := unstructured.NestedString(object.Object, path...)
	return value
}
