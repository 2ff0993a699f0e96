// SPDX-License-Identifier: Apache-2.0

package host

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

// openPortsCondition returns at most one condition. It keeps an answer for the command that waits for it.
func openPortsCondition(s Snapshot) []metav1.Condition {
	last := conditions.Find(s.Host.Status.Conditions, hosts.OpenPortsCondition)
	switch {
	case s.OpenPorts != "":
		return conditions.Update(nil, s.Host.Generation, s.Now, conditions.True(hosts.OpenPortsCondition, "Checked", s.OpenPorts))
	case hosts.OpenPorts(s.Host) != "" && last.ObservedGeneration == s.Host.Generation:
		return []metav1.Condition{*last}
	}
	return nil
}
