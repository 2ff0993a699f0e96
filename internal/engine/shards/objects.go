// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"fmt"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Objects returns the objects by which the API server rejects stale writes, and the permissions of the
// controllers. name is Options.Name, and subjects are the users and service accounts of the controllers.
func Objects(name string, subjects []rbacv1.Subject) []client.Object {
	fail, deny, allow := admissionv1.Fail, admissionv1.Deny, admissionv1.AllowAction
	forbidden := metav1.StatusReasonForbidden
	writes := []admissionv1.OperationType{admissionv1.Create, admissionv1.Update, admissionv1.Delete}
	rule := func(names []string, groups []string, resources ...string) admissionv1.NamedRuleWithOperations {
		return admissionv1.NamedRuleWithOperations{ResourceNames: names, RuleWithOperations: admissionv1.RuleWithOperations{
			Operations: writes, Rule: admissionv1.Rule{APIGroups: groups, APIVersions: []string{"*"}, Resources: resources},
		}}
	}
	policy := &admissionv1.ValidatingAdmissionPolicy{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicy"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: admissionv1.ValidatingAdmissionPolicySpec{
			FailurePolicy: &fail,
			ParamKind:     &admissionv1.ParamKind{APIVersion: "v1", Kind: "ConfigMap"},
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{
				rule(nil, fencedGroups, "*/*"), rule([]string{TableName(name)}, []string{""}, "configmaps"),
			}},
			MatchConditions: []admissionv1.MatchCondition{{Name: "shared", Expression: fmt.Sprintf("has(request.userInfo.extra) && %q in request.userInfo.extra", extraKey)}},
			Validations: []admissionv1.Validation{{
				Expression: strings.ReplaceAll("has(params.data) && CLAIM[0] in params.data && params.data[CLAIM[0]] == CLAIM[1]", "CLAIM", fmt.Sprintf("request.userInfo.extra[%q]", extraKey)),
				Message:    staleWriteMessage, Reason: &forbidden,
			}},
		},
	}
	binding := &admissionv1.ValidatingAdmissionPolicyBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicyBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: name, ValidationActions: []admissionv1.ValidationAction{deny},
			// Without this action the policy would reject all writes while the table is missing, even its creation.
			ParamRef: &admissionv1.ParamRef{Namespace: metav1.NamespaceSystem, Name: TableName(name), ParameterNotFoundAction: &allow},
		},
	}
	// While the table is missing, the server looks for it at each write of any client. Install it without data,
	// which the processes add.
	table := &corev1.ConfigMap{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}, ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: TableName(name)}}
	return append([]client.Object{table, policy, binding}, rbacObjects(name, subjects)...)
}

// fencedGroups are the API groups whose objects belong to clusters.
var fencedGroups = []string{
	"cluster.x-k8s.io", "bootstrap.cluster.x-k8s.io", "controlplane.cluster.x-k8s.io", "infrastructure.cluster.x-k8s.io", "addons.cluster.x-k8s.io",
	"infrastructure.slipway.dev",
}

// rbacObjects returns the permissions to use the leases and the table, and to impersonate only oneself with the
// shard of a write.
func rbacObjects(name string, subjects []rbacv1.Subject) []client.Object {
	var users, accounts []string
	for _, subject := range subjects {
		if subject.Kind == rbacv1.ServiceAccountKind {
			accounts = append(accounts, subject.Name)
		} else {
			users = append(users, subject.Name)
		}
	}
	system := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name + "-shards"}
	all := metav1.ObjectMeta{Name: name + "-shards"}
	version := rbacv1.SchemeGroupVersion.String()
	return []client.Object{
		&rbacv1.Role{TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "Role"}, ObjectMeta: system, Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, Verbs: []string{"create", "get", "list", "update", "patch", "delete"}},
			{APIGroups: []string{corev1.GroupName}, Resources: []string{"configmaps"}, Verbs: []string{"create"}},
			{APIGroups: []string{corev1.GroupName}, Resources: []string{"configmaps"}, ResourceNames: []string{TableName(name)}, Verbs: []string{"get", "update", "patch"}},
			{APIGroups: []string{corev1.GroupName}, Resources: []string{"serviceaccounts"}, ResourceNames: accounts, Verbs: []string{"impersonate"}},
		}},
		&rbacv1.RoleBinding{TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "RoleBinding"}, ObjectMeta: system,
			RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: system.Name}, Subjects: subjects},
		&rbacv1.ClusterRole{TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "ClusterRole"}, ObjectMeta: all, Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{corev1.GroupName}, Resources: []string{"users"}, ResourceNames: users, Verbs: []string{"impersonate"}},
			{APIGroups: []string{"authentication.k8s.io"}, Resources: []string{"userextras/" + extraKey}, Verbs: []string{"impersonate"}},
		}},
		&rbacv1.ClusterRoleBinding{TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: "ClusterRoleBinding"}, ObjectMeta: all,
			RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: all.Name}, Subjects: subjects},
	}
}
