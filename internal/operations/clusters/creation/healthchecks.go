// SPDX-License-Identifier: Apache-2.0

package creation

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// Replacing a machine that only starts slowly costs more than the delay of a repair. After a restart of the host or a night's
// sleep, all machines return at the same time and within minutes.
const (
	nodeStartupTimeoutSeconds = 1800
	nodeNotReadySeconds       = 600
	// A server can take a quarter of an hour to reboot. Its replacement needs a spare Host, and leaves the server in quarantine.
	hostNotReadySeconds = 1200
	// CertificatesExpiryDays is how long before the expiry of its certificates a control-plane machine gets new ones.
	CertificatesExpiryDays = 30
)

// healthCheckManifests returns the MachineHealthChecks of the control plane and of all workers. If more machines than the limit
// are not healthy, they probably have a common cause, which new machines do not solve.
func healthCheckManifests(p Spec) []*clusterv1.MachineHealthCheck {
	workers := metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: clusterv1.MachineControlPlaneLabel, Operator: metav1.LabelSelectorOpDoesNotExist}}}
	return []*clusterv1.MachineHealthCheck{
		// The KubeadmControlPlane replaces them one by one, and never the only one.
		healthCheckManifest(p, "control-plane", controlPlaneSelector(), int(builtin.RepairLimit(p.ControlPlanes))),
		healthCheckManifest(p, "workers", workers, 1),
	}
}

func controlPlaneSelector() metav1.LabelSelector {
	return metav1.LabelSelector{MatchLabels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}}
}

func healthCheckManifest(p Spec, role string, selector metav1.LabelSelector, limit int) *clusterv1.MachineHealthCheck {
	meta := p.objectMeta(p.Name + "-" + role + "-health")
	meta.Annotations = map[string]string{clusterv1.DefaultHealthCheckAnnotation: ""}
	startupSeconds, notReadySeconds := int32(nodeStartupTimeoutSeconds), int32(nodeNotReadySeconds)
	if p.Hosts != nil || p.OtherProvider {
		// No limit for the start: a machine may wait for a free Host, a quota or a cloud controller, and its successor would wait too.
		startupSeconds, notReadySeconds = 0, hostNotReadySeconds
	}
	notReady := func(status corev1.ConditionStatus) clusterv1.UnhealthyNodeCondition {
		return clusterv1.UnhealthyNodeCondition{Type: corev1.NodeReady, Status: status, TimeoutSeconds: &notReadySeconds}
	}
	unhealthy := []clusterv1.UnhealthyNodeCondition{notReady(corev1.ConditionFalse), notReady(corev1.ConditionUnknown)}
	if p.hasOwnNetwork() || p.OtherProvider {
		unhealthy = unhealthy[1:] // Ready is False until the user installs the network, also on a successor
	}
	return &clusterv1.MachineHealthCheck{
		ObjectMeta: meta,
		Spec: clusterv1.MachineHealthCheckSpec{
			ClusterName: p.Name,
			Selector:    selector,
			Checks: clusterv1.MachineHealthCheckChecks{
				NodeStartupTimeoutSeconds: &startupSeconds,
				UnhealthyNodeConditions:   unhealthy,
			},
			Remediation: clusterv1.MachineHealthCheckRemediation{
				TriggerIf: clusterv1.MachineHealthCheckRemediationTriggerIf{UnhealthyLessThanOrEqualTo: new(intstr.FromInt(limit))},
			},
		},
	}
}
