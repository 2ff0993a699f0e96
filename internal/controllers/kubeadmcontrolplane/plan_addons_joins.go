// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"

	"github.com/slipway-project/slipway/internal/model/plan"
)

var (
	roleKind               = rbacv1.SchemeGroupVersion.WithKind("Role")
	roleBindingKind        = rbacv1.SchemeGroupVersion.WithKind("RoleBinding")
	clusterRoleBindingKind = rbacv1.SchemeGroupVersion.WithKind("ClusterRoleBinding")
)

// joinObject is an object of the workload cluster that kubeadm join needs. Only kubeadm init creates
// it, so a cluster that an earlier version initialized may lack it.
type joinObject struct {
	kind schema.GroupVersionKind
	name string
	// object is nil when only kubeadm can create it.
	object plan.Object
}

func (n joinObject) String() string { return n.kind.Kind + " " + n.name }

const (
	kubeletConfigName = "kubelet-config"
	kubeletConfigRole = "kubeadm:kubelet-config"
	clusterAdmins     = "kubeadm:cluster-admins"
	kubeletClient     = "kubeadm:apiserver-kubelet-client"
)

// joinObjects returns the objects that kubeadm join of spec.version needs and an earlier kubeadm init
// did not create.
//
// Source: kubeadm's init phases upload-config, bootstrap-token and kubeconfig.
func joinObjects(s Snapshot) []joinObject {
	wanted, err := version.ParseSemantic(s.ControlPlane.Spec.Version)
	if err != nil {
		return nil // specProblem reports it
	}
	var needs []joinObject
	if wanted.AtLeast(version.MustParseSemantic("v1.24.0-0")) {
		// Earlier versions had the version in its name. Joining hosts read it with the rights of their
		// bootstrap token, and later with the rights of their Node.
		needs = append(needs, joinObject{kind: configMapKind, name: kubeletConfigName},
			joinObject{kind: roleKind, name: kubeletConfigRole, object: &rbacv1.Role{
				ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: kubeletConfigRole},
				Rules: []rbacv1.PolicyRule{{Verbs: []string{"get"}, APIGroups: []string{corev1.GroupName}, Resources: []string{"configmaps"},
					ResourceNames: []string{kubeletConfigName}}},
			}},
			joinObject{kind: roleBindingKind, name: kubeletConfigRole, object: &rbacv1.RoleBinding{
				ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: kubeletConfigRole},
				RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: kubeletConfigRole},
				Subjects:   []rbacv1.Subject{groupSubject("system:nodes"), groupSubject("system:bootstrappers:kubeadm:default-node-token")},
			}})
	}
	if wanted.AtLeast(version.MustParseSemantic("v1.29.0-0")) {
		// admin.conf is in this group now, and no longer in system:masters.
		needs = append(needs, joinObject{kind: clusterRoleBindingKind, name: clusterAdmins, object: &rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: clusterAdmins},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
			Subjects:   []rbacv1.Subject{groupSubject(clusterAdmins)},
		}})
	}
	if wanted.AtLeast(version.MustParseSemantic("v1.36.0-0")) {
		// The client certificate for kubelets has no group any more. Logs, exec and the port-forward to
		// etcd need this binding.
		needs = append(needs, joinObject{kind: clusterRoleBindingKind, name: kubeletClient, object: &rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: kubeletClient},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "system:kubelet-api-admin"},
			Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: "kube-apiserver-kubelet-client"}},
		}})
	}
	return needs
}

func groupSubject(name string) rbacv1.Subject {
	return rbacv1.Subject{Kind: rbacv1.GroupKind, APIGroup: rbacv1.GroupName, Name: name}
}

// createJoinObjects creates the missing objects, or blocks when only kubeadm can create one.
func createJoinObjects(s Snapshot) ([]plan.Action, *plan.Decision) {
	var created []plan.Action
	for _, missing := range joinObjects(s) {
		if !slices.Contains(s.Addons.MissingJoinObjects, missing.String()) {
			continue
		}
		if missing.object == nil {
			return nil, blockOnAddon("KubeletConfigMissing", fmt.Sprintf("%s in kube-system of Cluster %s is missing, and joining kubelets are configured with it: "+
				"upload it again, on a control-plane Machine, with kubeadm init phase upload-config kubelet --config FILE", missing, s.Cluster.Name), s)
		}
		created = append(created, plan.Create{Object: plan.Intent(missing.kind, missing.object), Cluster: clusterKey(s),
			Reason: "Machines of " + s.ControlPlane.Spec.Version + " need it to join, and an earlier kubeadm did not create it"})
	}
	return created, nil
}
