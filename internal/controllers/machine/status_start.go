// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
)

// hasNameOrAddress is only a hint for messages. The provider ID alone makes a Node that of a Machine.
func hasNameOrAddress(machine *clusterv1.Machine, node *corev1.Node) bool {
	return node.Name == machine.Name || slices.ContainsFunc(machine.Status.Addresses, func(own clusterv1.MachineAddress) bool {
		short, _, _ := strings.Cut(own.Address, ".")
		return own.Address == node.Name || own.Type == clusterv1.MachineInternalDNS && short == node.Name ||
			slices.ContainsFunc(node.Status.Addresses, func(a corev1.NodeAddress) bool { return a.Address == own.Address })
	})
}

// showsStart is false in a normal start for a Node that may be that of another Machine. Those come and go.
func showsStart(s state) bool {
	return s.Start != nil && (s.Node.Value != nil || s.Start.IsSlow(s.Now) || hasNameOrAddress(s.Machine, s.Start.Node))
}

// startFacts go with the message of withStart.
func startFacts(s state) (stated []metav1.Condition) {
	if keepsLastNodeConditions(s) {
		return nodestart.FactsIn(s.Machine.Status.Conditions)
	}
	if showsStart(s) {
		_, _, stated = s.Start.Explain(s.Now)
	}
	return stated
}

// withStart names a missing cloud controller or Pod network in a condition about the Node. It keeps the status, on which health checks act.
func withStart(s state, condition metav1.Condition) metav1.Condition {
	if !showsStart(s) {
		return condition
	}
	reason, message, _ := s.Start.Explain(s.Now)
	if s.Node.Value == nil {
		reason = cmp.Or(reason, nodestart.WaitingReason)
	}
	condition.Reason = cmp.Or(reason, condition.Reason)
	condition.Message = strings.TrimSuffix(message+nodestart.Separator+condition.Message, nodestart.Separator)
	return condition
}

// startRecheck polls, because Pods cause no events. A command that waits gives a correction addons.QuietPeriod to show.
func startRecheck(s state) time.Time {
	if s.Start == nil {
		return time.Time{}
	}
	return s.Now.Add(addons.QuietPeriod / 2)
}
