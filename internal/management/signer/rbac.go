// SPDX-License-Identifier: Apache-2.0

package signer

import (
	authorizationv1 "k8s.io/api/authorization/v1"
	certificatesv1 "k8s.io/api/certificates/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/credentials/personal"
)

const rolePrefix = "slipway-personal-"

// Rules returns the signer's rights outside namespaces. It approves nothing, and signs for no other signer.
func Rules() []rbacv1.PolicyRule {
	group := []string{certificatesv1.GroupName}
	return []rbacv1.PolicyRule{
		{APIGroups: group, Resources: []string{"certificatesigningrequests"}, Verbs: []string{"get", "watch", "delete"}},
		{APIGroups: group, Resources: []string{"certificatesigningrequests/status"}, Verbs: []string{"update"}},
		{APIGroups: group, Resources: []string{"signers"}, ResourceNames: []string{personal.SignerName}, Verbs: []string{"sign"}},
		{APIGroups: []string{authorizationv1.GroupName}, Resources: []string{"subjectaccessreviews"}, Verbs: []string{"create"}},
	}
}

// UserRoles returns the ClusterRoles that an administrator binds for users.
func UserRoles() []client.Object {
	role := func(name string, rule rbacv1.PolicyRule) client.Object {
		return &rbacv1.ClusterRole{
			TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole"},
			ObjectMeta: metav1.ObjectMeta{Name: rolePrefix + name},
			Rules:      []rbacv1.PolicyRule{rule},
		}
	}
	return []client.Object{
		role("requests", personal.RequestRule()), role(string(personal.Viewer), personal.Viewer.Rule()), role(string(personal.Admin), personal.Admin.Rule()),
	}
}
