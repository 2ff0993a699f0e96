// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/etcdcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// Warnings returns the problems of an object that remain until a user acts, although it may be ready now.
func Warnings(tree clustertree.Tree, object clustertree.Object) []Problem {
	warnings := slices.Concat(controlPlaneWarnings(tree, object), unhealthyHosts(tree, object), blockedCharts(tree, object))
	warnings = append(warnings, StoppedReboots(object)...)
	if ignored := withStatus(object, clusterv1.FieldsIgnoredCondition, metav1.ConditionTrue); ignored != nil {
		warnings = append(warnings, Problem{Object: object, Condition: *ignored, NeedsAction: true})
	}
	return slices.Concat(warnings, missingSnapshots(object), invalidStrategies(tree, object), failedDeliveries(tree, object))
}

// controlPlaneWarnings are reported by the control plane, and concern its Machines and the Cluster too.
func controlPlaneWarnings(tree clustertree.Tree, object clustertree.Object) []Problem {
	a := analysis{tree}
	machine, isMachine := object.Object.(*clusterv1.Machine)
	if tree.ControlPlane == nil || !a.isControlPlane(object) && object.Kind != clustertree.ClusterKind.Kind && !(isMachine && machines.IsControlPlane(machine)) {
		return nil
	}
	controlPlane := clustertree.Of(tree.ControlPlane)
	var warnings []Problem
	if problem := etcdcare.Unreadable(controlPlane); problem != "" {
		warnings = append(warnings, Problem{Object: controlPlane, Condition: conditions.False("RecordReadable", "RecordUnreadable", problem), NeedsAction: true})
	}
	for _, name := range []string{controlplanev1.EtcdSpaceLowCondition, clusterv1.CertificatesExpiringCondition} {
		if found := withStatus(controlPlane, name, metav1.ConditionTrue); found != nil {
			warnings = append(warnings, Problem{Object: controlPlane, Condition: *found, NeedsAction: true})
		}
	}
	return warnings
}
