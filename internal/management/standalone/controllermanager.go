// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

// controllerRoles maps the enabled controllers of kube-controller-manager to their roles. The first
// deletes dependents, the second finishes the deletion of namespaces, the third sets the rules of
// aggregated roles such as admin, edit and view.
var controllerRoles = map[string]string{
	"garbage-collector-controller":       "system:controller:generic-garbage-collector",
	"namespace-controller":               "system:controller:namespace-controller",
	"clusterrole-aggregation-controller": "system:controller:clusterrole-aggregation-controller",
}

func controllerManagerArguments() []string {
	return []string{
		supervisor.IdentifyingArguments[supervisor.ControllerManagerName],
		"--controllers=garbage-collector-controller,namespace-controller,clusterrole-aggregation-controller",
		// The lock on the data directory replaces the lease, which would delay a start after a crash
		// until it expires.
		"--leader-elect=false",
		// No health endpoint: the cluster is healthy if the process runs.
		"--secure-port=0",
		"--concurrent-gc-syncs=5",
		"--kube-api-qps=100",
		"--kube-api-burst=200",
		"--profiling=false",
		"--v=1",
	}
}

// controllerManagerRoleBindings bind the roles of the controllers' service accounts to the user of
// kube-controller-manager, so that it needs no service account tokens.
func controllerManagerRoleBindings() []client.Object {
	var bindings []client.Object
	for controller, role := range controllerRoles {
		bindings = append(bindings, &rbacv1.ClusterRoleBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRoleBinding"},
			ObjectMeta: metav1.ObjectMeta{Name: "slipway:core:" + controller},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
			Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: pki.ControllerManagerUser}},
		})
	}
	return bindings
}
