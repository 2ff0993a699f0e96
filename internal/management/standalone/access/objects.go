// SPDX-License-Identifier: Apache-2.0

package access

import (
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/model/credentials/personal"
)

const (
	editRole = "slipway-users-edit"
	viewRole = "slipway-users-viewer"
	// earlierViewRole is that of earlier versions. Its users may be from before personal kubeconfigs, and must not gain them by an update.
	earlierViewRole = "slipway-users-view"
	// adminRole is viewRole for administrators of the workload clusters.
	adminRole = "slipway-users-admin"
	// addedEditRole and addedViewRole have the rights for addedGroups.
	addedEditRole, addedViewRole = editRole + "-2", viewRole + "-2"
	// kindsRole has the only rights outside namespaces: slipway plan reads the CRDs, and personal certificates need requests.
	kindsRole = "slipway-users-kinds"
	// usersGroup is the group that the API server gives all accounts in Namespace.
	usersGroup = "system:serviceaccounts:" + Namespace
)

// clusterGroups also have the kinds of other providers. clusterctl's inventory is not among them.
var clusterGroups = []string{
	"cluster.x-k8s.io", "addons.cluster.x-k8s.io", "bootstrap.cluster.x-k8s.io", "controlplane.cluster.x-k8s.io", "infrastructure.cluster.x-k8s.io",
	"ipam.cluster.x-k8s.io", "infrastructure.slipway.dev", "etcd.slipway.dev", "maintenance.slipway.dev",
}

// addedGroups have roles of their own, which only a grant binds. So an update widens no user's rights.
var addedGroups = []string{"storage.slipway.dev", "config.slipway.dev"}

// sharedObjects returns the objects that all users need. Kubernetes' roles edit and view do not fit: the first may
// create tokens and Deployments, which slipway up runs as programs of providers.
func sharedObjects(earlier []rbacv1.PolicyRule) []client.Object {
	read, write := []string{"get", "list", "watch"}, []string{"create", "update", "patch", "delete", "deletecollection"}
	view := []rbacv1.PolicyRule{
		{APIGroups: clusterGroups, Resources: []string{rbacv1.ResourceAll}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: read},
		{APIGroups: []string{"", "events.k8s.io"}, Resources: []string{"events"}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"namespaces"}, Verbs: []string{"get"}},
	}
	earlierView := slices.Clip(view)
	view = append(earlierView, personal.Viewer.Rule())
	if slices.ContainsFunc(earlier, func(rule rbacv1.PolicyRule) bool { return slices.Contains(rule.Verbs, personal.Viewer.Verb()) }) {
		earlierView = view
	}
	admin := append([]rbacv1.PolicyRule{personal.Admin.Rule()}, view...)
	edit := append([]rbacv1.PolicyRule{
		{APIGroups: clusterGroups, Resources: []string{rbacv1.ResourceAll}, Verbs: write},
		{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"configmaps", "secrets"}, Verbs: write},
	}, admin...)
	kinds := []rbacv1.PolicyRule{
		{APIGroups: []string{"apiextensions.k8s.io"}, Resources: []string{"customresourcedefinitions"}, Verbs: read},
		personal.RequestRule(),
	}
	objects := append(classPolicy(),
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: Namespace}},
		&rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: viewRole}, Rules: view},
		&rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: earlierViewRole}, Rules: earlierView},
		&rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: adminRole}, Rules: admin},
		&rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: editRole}, Rules: edit},
		addedRole(addedViewRole, read), addedRole(addedEditRole, slices.Concat(read, write)),
		&rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: kindsRole}, Rules: kinds},
		&rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: kindsRole}, RoleRef: clusterRole(kindsRole),
			Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: usersGroup}},
		},
	)
	return append(objects, signerRights()...)
}

func addedRole(name string, verbs []string) *rbacv1.ClusterRole {
	return &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: name}, Rules: []rbacv1.PolicyRule{{APIGroups: addedGroups, Resources: []string{rbacv1.ResourceAll}, Verbs: verbs}},
	}
}

// signerRights lets the controllers check that the sender of a request for a personal certificate still has access.
func signerRights() []client.Object {
	name := metav1.ObjectMeta{Namespace: Namespace, Name: "slipway-controllers-accounts"}
	return []client.Object{
		&rbacv1.Role{ObjectMeta: name, Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"serviceaccounts"}, Verbs: []string{"get"}}}},
		&rbacv1.RoleBinding{ObjectMeta: name, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name.Name}, Subjects: []rbacv1.Subject{
			{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: pki.ControllersUser},
			{Kind: rbacv1.ServiceAccountKind, Namespace: metav1.NamespaceSystem, Name: "slipway-controllers"},
		}},
	}
}

// classPolicy refuses a class that the user may not read, because the controllers would copy its templates into the
// user's namespace. A class that an administrator has chosen for a Cluster can stay.
func classPolicy() []client.Object {
	name := metav1.ObjectMeta{Name: "slipway-users-classes"}
	clusters := admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
		Rule:       admissionv1.Rule{APIGroups: []string{clusterv1.GroupVersion.Group}, APIVersions: []string{clusterv1.GroupVersion.Version}, Resources: []string{"clusters"}},
	}
	return []client.Object{
		&admissionv1.ValidatingAdmissionPolicy{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicySpec{
			FailurePolicy:    new(admissionv1.Fail),
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: clusters}}},
			MatchConditions:  []admissionv1.MatchCondition{{Name: "users", Expression: `"` + usersGroup + `" in request.userInfo.groups`}},
			Variables:        []admissionv1.Variable{{Name: "other", Expression: `string(dyn(object).?spec.?topology.?classRef[?"namespace"].orValue(""))`}},
			Validations: []admissionv1.Validation{{
				Expression: `variables.other == "" || (oldObject != null && has(oldObject.spec.topology) && oldObject.spec.topology.classRef == object.spec.topology.classRef) || ` +
					`authorizer.group("` + clusterv1.GroupVersion.Group + `").resource("clusterclasses").namespace(variables.other).check("get").allowed()`,
				MessageExpression: `"you may not read the ClusterClasses in namespace " + variables.other + ", and an administrator can allow it with: slipway access grant --view"`,
				Reason:            new(metav1.StatusReasonForbidden),
			}},
		}},
		&admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: name.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
		}},
	}
}

func clusterRole(name string) rbacv1.RoleRef {
	return rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: name}
}

func newAccount(user string) *corev1.ServiceAccount {
	return &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: Namespace, Name: user, Labels: map[string]string{userLabel: user}}}
}

func newBinding(user, role, namespace string) *rbacv1.RoleBinding {
	name := "slipway-user-" + user
	if role == addedEditRole || role == addedViewRole {
		name += ":2" // no user's name has a colon
	}
	return &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{userLabel: user}},
		RoleRef:    clusterRole(role),
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: Namespace, Name: user}},
	}
}
