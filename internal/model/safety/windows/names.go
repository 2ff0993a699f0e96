// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Controller is the name of the controller that sets patch versions.
const Controller = "maintenancepolicy"

// PatchedAnnotation has the last patch version that a MaintenancePolicy has given an object. The policy does not set that version twice.
const PatchedAnnotation = "maintenance.slipway.dev/patched-to"

// PolicyKind is the kind MaintenancePolicy.
var PolicyKind = maintenancev1.GroupVersion.WithKind(maintenancev1.MaintenancePolicyKind)

// OverrideCommand returns the command that starts the held work of a Cluster now.
func OverrideCommand(cluster metav1.Object) string {
	return shell.Command("slipway maintenance override %s -n %s --for 2h", cluster.GetName(), cluster.GetNamespace())
}

// Scheduled is Of without the override.
func Scheduled(policies []maintenancev1.MaintenancePolicy, cluster metav1.Object, now time.Time) Gate {
	return Of(policies, &metav1.ObjectMeta{Namespace: cluster.GetNamespace(), Labels: cluster.GetLabels()}, now)
}
