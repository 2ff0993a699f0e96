// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/shards"
	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/management/protector"
	"github.com/slipway-project/slipway/internal/management/signer"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/webhook"
	machineadmission "github.com/slipway-project/slipway/internal/model/machines/admission"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/model/topology/admission"
	"github.com/slipway-project/slipway/internal/providers/docker/policy"
)

const (
	roleName       = "slipway-controllers"
	aggregateLabel = "cluster.x-k8s.io/aggregate-to-manager"
)

// objectsFor returns the objects that a management cluster needs before the controllers run.
func objectsFor(installation cli.Installation) ([]client.Object, error) {
	crds, err := enabledCRDs(installation.Disabled)
	if err != nil {
		return nil, err
	}
	inventory, err := deploy.InventoryCRD()
	if err != nil {
		return nil, err
	}
	objects := []client.Object{inventory}
	for _, crd := range crds {
		if installation.Conversion != nil {
			installation.Conversion.AddOldVersion(crd, !installation.Disabled.Has(cli.PartV1Beta1))
		}
		objects = append(objects, crd)
	}
	if installation.Conversion != nil {
		objects = append(objects, installation.Conversion.Configuration(crds))
	}
	if endpoint := installation.Conversion; endpoint != nil && endpoint.URL != "" && len(endpoint.CABundle) > 0 {
		objects = append(objects, endpoint.Defaults())
	}
	access, err := rbacObjects()
	if err != nil {
		return nil, err
	}
	objects = slices.Concat(objects, access, protectionObjects(installation.Disabled), roleBindings(installation.Namespaces...))
	if !installation.Disabled.Has(cli.PartDocker) || !installation.Disabled.Has(cli.PartMemory) {
		objects = append(objects, policy.Parameter())
	}
	if installation.Disabled.Has(cli.PartCore) {
		objects = withoutObjects(objects, slices.Concat([]client.Object{inventory}, protectionObjects(nil), admission.Objects(), machineadmission.Objects()))
	}
	return objects, nil
}

// withoutObjects removes the objects that have the type and name of an omitted one.
func withoutObjects(objects, omitted []client.Object) []client.Object {
	return slices.DeleteFunc(objects, func(object client.Object) bool {
		return slices.ContainsFunc(omitted, func(other client.Object) bool {
			return reflect.TypeOf(other) == reflect.TypeOf(object) && other.GetName() == object.GetName()
		})
	})
}

// rbacObjects returns a role with the rules that the controllers declare, one that aggregates it with the roles of other
// providers, and the policies that limit writes. roleBindings binds the two roles.
func rbacObjects() ([]client.Object, error) {
	known, err := newScheme()
	if err != nil {
		return nil, err
	}
	rules, err := engine.PolicyRules(known, declarations()...)
	if err != nil {
		return nil, fmt.Errorf("generate the rules of role %s: %w", roleName, err)
	}
	// Controllers use the namespace's UID as the id of the management cluster.
	readID := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"namespaces"}, ResourceNames: []string{metav1.NamespaceSystem}, Verbs: []string{"get"}}
	rules = append(append(rules, readID), components.MonitorRules()...)
	// This rule is not in the role global: controllers that are limited to some namespaces must not change policies, which apply to all.
	rules = append(rules, protector.PolicyRule(protection.Guards(nil)))
	typeMeta := metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole"}
	own := &rbacv1.ClusterRole{
		TypeMeta:   typeMeta,
		ObjectMeta: metav1.ObjectMeta{Name: roleName + "-own", Labels: map[string]string{aggregateLabel: "true"}},
		Rules:      rules,
	}
	all := &rbacv1.ClusterRole{
		TypeMeta:   typeMeta,
		ObjectMeta: metav1.ObjectMeta{Name: roleName},
		AggregationRule: &rbacv1.AggregationRule{ClusterRoleSelectors: []metav1.LabelSelector{
			{MatchLabels: map[string]string{aggregateLabel: "true"}},
		}},
	}
	// Objects without a namespace, for controllers with rights in some namespaces only.
	global := &rbacv1.ClusterRole{TypeMeta: typeMeta, ObjectMeta: metav1.ObjectMeta{Name: roleName + "-cluster"}, Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{"apiextensions.k8s.io"}, Resources: []string{"customresourcedefinitions"}, Verbs: []string{"get", "list", "watch"}}, readID,
	}}
	crds, err := deploy.CRDs()
	if err != nil {
		return nil, err
	}
	global.Rules = slices.Concat(global.Rules, webhook.ClusterRules(crds), extensionRules(), signer.Rules())
	account := &corev1.ServiceAccount{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ServiceAccount"},
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: roleName},
	}
	objects := []client.Object{account, own, all, global, clusterRoleBinding(global.Name)}
	objects = append(objects, systemRole(roleName+"-leader",
		rbacv1.PolicyRule{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, Verbs: []string{"create", "get", "update"}},
		rbacv1.PolicyRule{APIGroups: []string{"events.k8s.io"}, Resources: []string{"events"}, Verbs: []string{"create", "patch"}},
	)...)
	objects = append(objects, systemRole(engineRecordName,
		rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"create"}},
		rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{engineRecordName}, Verbs: []string{"get", "update", "delete"}},
		rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{policy.ConfigMapName}, Verbs: []string{"get"}},
	)...)
	objects = append(objects, systemRole(roleName+"-inventory", components.InventoryRules()...)...)
	objects = append(objects, systemRole(protection.IndexName, protector.IndexRules()...)...)
	bundlePolicy, bundleBinding := webhook.Policy(controllerUsers())
	objects = append(append(objects, systemRole(webhook.Name, webhook.SystemRules()...)...), bundlePolicy, bundleBinding)
	return slices.Concat(objects, probeRole(), signer.UserRoles(), writePolicyObjects(), protection.Objects(controllerUsers()),
		policy.Objects(controllerUsers()), admission.Objects(), machineadmission.Objects()), nil
}

// roleBindings gives the controllers their rights in these namespaces; without any, in all. Both roles are bound, because
// aggregation needs a running controller.
func roleBindings(namespaces ...string) []client.Object {
	var objects []client.Object
	for _, role := range []string{roleName + "-own", roleName} {
		if len(namespaces) == 0 {
			objects = append(objects, clusterRoleBinding(role))
		}
		for _, namespace := range namespaces {
			objects = append(objects, &rbacv1.RoleBinding{
				TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "RoleBinding"},
				ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: role},
				RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
				Subjects:   controllerSubjects(),
			})
		}
	}
	return objects
}

// sharingObjects returns the additional objects for controllers with --share.
func sharingObjects() []client.Object { return shards.Objects(roleName, controllerSubjects()) }

// controllerSubjects returns a user in a management cluster of slipway up, and a service account for pods.
func controllerSubjects() []rbacv1.Subject {
	return []rbacv1.Subject{
		{APIGroup: rbacv1.GroupName, Kind: "User", Name: pki.ControllersUser},
		{Kind: "ServiceAccount", Namespace: metav1.NamespaceSystem, Name: roleName},
	}
}

// controllerUsers returns the names of controllerSubjects in requests.
func controllerUsers() []string {
	return []string{pki.ControllersUser, "system:serviceaccount:" + metav1.NamespaceSystem + ":" + roleName}
}

// systemRole returns a role of the controllers in namespace kube-system, and its binding.
func systemRole(name string, rules ...rbacv1.PolicyRule) []client.Object {
	meta := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name}
	role := &rbacv1.Role{
		TypeMeta: metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "Role"}, ObjectMeta: meta,
		Rules: rules,
	}
	return []client.Object{role, &rbacv1.RoleBinding{
		TypeMeta: metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "RoleBinding"}, ObjectMeta: meta,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: role.Name},
		Subjects: controllerSubjects(),
	}}
}

func clusterRoleBinding(role string) *rbacv1.ClusterRoleBinding {
	return &rbacv1.ClusterRoleBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRoleBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: role},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   controllerSubjects(),
	}
}
