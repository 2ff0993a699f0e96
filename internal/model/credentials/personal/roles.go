// SPDX-License-Identifier: Apache-2.0

package personal

import (
	"slices"

	certificatesv1 "k8s.io/api/certificates/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Role is a set of rights in a workload cluster.
type Role string

// The roles.
const (
	Viewer Role = "viewer"
	Admin  Role = "admin"
)

// Candidates returns the roles that answer a request for this one, the highest first; nil for an unknown role.
func (r Role) Candidates() []Role {
	return map[Role][]Role{"": {Admin, Viewer}, Admin: {Admin}, Viewer: {Viewer}}[r]
}

// Verb is the right on a Cluster that the role needs. A subresource would be part of existing rules for all resources.
func (r Role) Verb() string {
	return map[Role]string{Viewer: "view-workload", Admin: "administer-workload"}[r]
}

// Rule gives the role, and lower ones, in the clusters of a namespace.
func (r Role) Rule() rbacv1.PolicyRule {
	verbs := slices.Compact([]string{"get", Viewer.Verb(), r.Verb()})
	return rbacv1.PolicyRule{APIGroups: []string{clusterv1.GroupVersion.Group}, Resources: []string{"clusters"}, Verbs: verbs}
}

// RequestRule allows requests. Their names are random, so without list a user reads none of others.
func RequestRule() rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{certificatesv1.GroupName}, Resources: []string{"certificatesigningrequests"}, Verbs: []string{"create", "get"}}
}

// Group names the cluster, because several clusters can have the same authority.
func (r Role) Group(cluster types.NamespacedName) string {
	return "slipway:" + string(r) + "s:" + cluster.String()
}

// UserName translates a name of the management cluster. Different users get different names, and none of Kubernetes or kubeadm.
func UserName(authenticated string) string {
	if teammate, ok := Teammate(authenticated); ok {
		return "slipway:teammate:" + teammate
	}
	return "slipway:user:" + authenticated
}

// WorkloadRBAC returns the objects that a role needs in a workload cluster. The last binding allows the list of Nodes.
func (r Role) WorkloadRBAC(cluster types.NamespacedName) ([]*rbacv1.ClusterRole, []*rbacv1.ClusterRoleBinding) {
	bind := func(name, role string) *rbacv1.ClusterRoleBinding {
		return &rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
			Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: r.Group(cluster)}},
		}
	}
	if r == Admin {
		return nil, []*rbacv1.ClusterRoleBinding{bind("slipway:admins", "cluster-admin")}
	}
	read := func(group string, resources ...string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: resources, Verbs: []string{"get", "list", "watch"}}
	}
	// Kubelets trust the same authority, and run commands for readers of nodes/proxy. So no rule may have a wildcard.
	global := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "slipway:viewers-cluster"}, Rules: []rbacv1.PolicyRule{
		read("", "nodes", "persistentvolumes"),
		read("apiextensions.k8s.io", "customresourcedefinitions"),
		read("coordination.k8s.io", "leases"),
		read("metrics.k8s.io", "nodes", "pods"),
		read("networking.k8s.io", "ingressclasses"),
		read("storage.k8s.io", "storageclasses"),
	}}
	return []*rbacv1.ClusterRole{global}, []*rbacv1.ClusterRoleBinding{bind("slipway:viewers", "view"), bind(global.Name, global.Name)}
}
