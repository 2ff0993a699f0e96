// SPDX-License-Identifier: Apache-2.0

package drains

import (
	"cmp"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// BlockedReason is that of the outcome of a Machine whose drain for an update, a reboot or a maintenance cannot end.
const BlockedReason = "DrainCannotEnd"

// ConsentAnnotation on a Machine lets one drain stop Pods in spite of their budgets. Its value names the update, the reboot or the maintenance.
const ConsentAnnotation = "slipway.dev/allow-outage"

// occasion outlasts a new attempt of the same update or reboot. For an upgrade, a plan can print it in advance.
func occasion(machine metav1.Object) string {
	switch update, care := inplace.RecordOf(machine), hostcare.RecordOf(machine); {
	case update.Active() && update.Extension:
		return update.Change
	case update.Active():
		return cmp.Or(update.Version, update.Change)
	case care.Maintenance:
		return fmt.Sprint("maintenance-", care.Since.Unix())
	default:
		return "reboot-" + care.Run
	}
}

// AllowsOutage reports whether the present drain of a Machine may stop the Pods that cannot leave.
func AllowsOutage(cluster, machine metav1.Object) bool {
	return effective.Of(cluster).DrainOutage.Value || HasConsent(machine)
}

// HasConsent reports whether the annotation of a Machine allows the outage for its present drain.
func HasConsent(machine metav1.Object) bool {
	return machine.GetAnnotations()[ConsentAnnotation] == occasion(machine)
}

// ConsentCommand returns the command that allows the outage for the present drain of a Machine.
func ConsentCommand(machine metav1.Object) string {
	return shell.Command("kubectl annotate machine.%s %s -n %s --overwrite %s",
		clusterv1.GroupVersion.Group, machine.GetName(), machine.GetNamespace(), ConsentAnnotation+"="+occasion(machine))
}
