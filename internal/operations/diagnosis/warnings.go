// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// Warnings returns the problems of an object that remain until a user acts, although it may be ready now.
func Warnings(tree clustertree.Tree, object clustertree.Object) []Problem {
	warnings := append(expiringCertificates(tree, object), unhealthyHosts(tree, object)...)
	if ignored := withStatus(object, clusterv1.FieldsIgnoredCondition, metav1.ConditionTrue); ignored != nil {
		warnings = append(warnings, Problem{Object: object, Condition: *ignored, NeedsAction: true})
	}
	return warnings
}

// expiringCertificates are reported by the control plane, and concern its Machines and the Cluster too.
func expiringCertificates(tree clustertree.Tree, object clustertree.Object) []Problem {
	a := analysis{tree}
	machine, isMachine := object.Object.(*clusterv1.Machine)
	if tree.ControlPlane == nil || !a.isControlPlane(object) && object.Kind != clustertree.ClusterKind.Kind && !(isMachine && machines.IsControlPlane(machine)) {
		return nil
	}
	controlPlane := clustertree.Of(tree.ControlPlane)
	if expiring := withStatus(controlPlane, clusterv1.CertificatesExpiringCondition, metav1.ConditionTrue); expiring != nil {
		return []Problem{{Object: controlPlane, Condition: *expiring, NeedsAction: true}}
	}
	return nil
}
