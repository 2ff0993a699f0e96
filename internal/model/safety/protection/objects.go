// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"fmt"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

const name = "slipway-deletion-protection"

// Finalizer keeps the Guards in force while a Cluster is protected.
const Finalizer = clusterv1.DeletionProtectionAnnotation

// Objects returns the policies with their bindings. controllers are the names of the controllers' users.
func Objects(controllers []string) []client.Object {
	return slices.Concat(Guards(controllers), hostsPolicy(), RecordObjects(), ReplicasObjects(), warningObjects(controllers))
}

// Guards returns the policies and bindings on which the protection of a Cluster depends. Each policy comes before its bindings.
func Guards(controllers []string) []client.Object {
	return slices.Concat(objectPolicy(), namespacePolicy(), dependenciesPolicy(controllers), definitionsPolicy(controllers))
}

// LiftedByAnnotation reports whether a policy refuses deletions only while a Cluster has the annotation that protects it.
func LiftedByAnnotation(policy string) bool { return policy == name || policy == name+"-namespaces" }

// objectPolicy is for Clusters, and for objects with a Cluster's label, because the kinds of providers can be in any API group.
func objectPolicy() []client.Object {
	// The request for a collection has no name, so the message uses the name of the object.
	holder := fmt.Sprintf(`(request.kind.kind == "Cluster" ? "cluster " + oldObject.metadata.name : `+
		`oldObject.metadata.annotations[?%q].orValue("") == %q ? "cluster " + oldObject.metadata.labels[%q] : `+
		`request.resource.resource + "." + request.resource.group + " " + oldObject.metadata.name)`,
		clusterv1.DeletionProtectionAnnotation, Inherited, clusterv1.ClusterNameLabel)
	policy := newPolicy(name, admissionv1.Fail, deletionsOf("*", "*"), refuseProtected("oldObject", `request.kind.kind + " " + oldObject.metadata.name`, holder))
	clusters, parts := newBinding(name, policy), newBinding(name+"-parts", policy)
	clusters.Spec.MatchResources = deletionsOf(clusterv1.GroupVersion.Group, "clusters")
	parts.Spec.MatchResources = &admissionv1.MatchResources{ObjectSelector: withClusterLabel(metav1.LabelSelectorOpExists)}
	return []client.Object{policy, clusters, parts}
}

// namespacePolicy is evaluated for each Cluster in the namespace. Without it, the namespace's deletion would spare the protected
// objects, but delete their Machines and Secrets. It ignores failures, so that namespaces can be deleted without the CRD.
func namespacePolicy() []client.Object {
	policy := newPolicy(name+"-namespaces", admissionv1.Ignore, deletionsOf("", "namespaces"),
		refuseProtected("params", `"Cluster " + params.metadata.name + " in this namespace"`, `"cluster " + params.metadata.name`))
	return forEachInNamespace(policy, clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind))
}

// hostsPolicy is evaluated for each Host in the namespace. The namespace's deletion would take the SSH key first, so that the node on
// the Host could not be stopped, and would keep running with its data.
func hostsPolicy() []client.Object {
	policy := newPolicy(name+"-hosts", admissionv1.Ignore, deletionsOf("", "namespaces"), []admissionv1.Validation{{
		Expression: fmt.Sprintf(`!has(params.spec.claim) || params.spec.claim.phase == %q || params.metadata.?annotations[?%q].hasValue()`,
			hostsv1.ClaimQuarantined, clusterv1.DeleteForMoveAnnotation),
		Reason:  new(metav1.StatusReasonForbidden),
		Message: "slipway: a Host in this namespace runs a node; delete its cluster first",
		MessageExpression: `"slipway: Host " + params.metadata.name + " runs a node, which cannot be stopped without the SSH key in this namespace; " + ` +
			`"first run: slipway delete cluster " + params.spec.claim.cluster + " -n " + params.metadata.namespace + " --wait"`,
	}})
	return forEachInNamespace(policy, hostsv1.GroupVersion.WithKind(hostsv1.HostKind))
}

// forEachInNamespace binds a policy to all objects of a kind in the namespace of the request, as its params.
func forEachInNamespace(policy *admissionv1.ValidatingAdmissionPolicy, kind schema.GroupVersionKind) []client.Object {
	policy.Spec.ParamKind = &admissionv1.ParamKind{APIVersion: kind.GroupVersion().String(), Kind: kind.Kind}
	binding := newBinding(policy.Name, policy)
	binding.Spec.ParamRef = &admissionv1.ParamRef{Selector: &metav1.LabelSelector{}, ParameterNotFoundAction: new(admissionv1.AllowAction)}
	return []client.Object{policy, binding}
}

// OwnClusterObjects returns a policy for a management cluster that manages itself. The deletion of that Cluster could never finish, so
// the annotation does not lift it.
func OwnClusterObjects(namespace, cluster string) []client.Object {
	policy := newPolicy(name+"-self", admissionv1.Fail, deletionsOf(clusterv1.GroupVersion.Group, "clusters"), []admissionv1.Validation{{
		Expression: fmt.Sprintf(`oldObject.metadata.namespace != %q || oldObject.metadata.name != %q || oldObject.metadata.?annotations[?%q].hasValue()`,
			namespace, cluster, clusterv1.DeleteForMoveAnnotation),
		Reason:  new(metav1.StatusReasonForbidden),
		Message: "slipway: Cluster " + cluster + " runs this management cluster and cannot delete itself; move it to another one first, with: slipway move",
	}})
	return []client.Object{policy, newBinding(policy.Name, policy)}
}

func deletionsOf(group, resource string) *admissionv1.MatchResources {
	return requestsFor(admissionv1.Delete, group, resource)
}

func requestsFor(operation admissionv1.OperationType, group, resource string) *admissionv1.MatchResources {
	return &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{operation},
		Rule:       admissionv1.Rule{APIGroups: []string{group}, APIVersions: []string{"*"}, Resources: []string{resource}},
	}}}}
}

// refuseProtected refuses requests if the object in a variable is protected. The expressions subject and holder name that object, and
// the object from which the user removes the annotation.
func refuseProtected(variable, subject, holder string) []admissionv1.Validation {
	return []admissionv1.Validation{{
		Expression: unprotected(variable), Reason: new(metav1.StatusReasonForbidden),
		Message: "slipway: protected from deletion; remove the annotation " + clusterv1.DeletionProtectionAnnotation + " from the Cluster",
		MessageExpression: fmt.Sprintf(`"slipway: " + %s + " is protected from deletion; to lift that, run: kubectl annotate " + %s + " -n " + `+
			`%s.metadata.namespace + " " + %s[0] + "-"`, subject, holder, variable, keysIn(variable)),
	}}
}

func newPolicy(
	name string, failure admissionv1.FailurePolicyType, match *admissionv1.MatchResources, validations []admissionv1.Validation,
) *admissionv1.ValidatingAdmissionPolicy {
	return &admissionv1.ValidatingAdmissionPolicy{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicy"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       admissionv1.ValidatingAdmissionPolicySpec{FailurePolicy: &failure, MatchConstraints: match, Validations: validations},
	}
}

func newBinding(name string, policy *admissionv1.ValidatingAdmissionPolicy) *admissionv1.ValidatingAdmissionPolicyBinding {
	return &admissionv1.ValidatingAdmissionPolicyBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicyBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: policy.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny}},
	}
}
