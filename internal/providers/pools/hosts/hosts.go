// SPDX-License-Identifier: Apache-2.0

// Package hosts reads the settings of an infrastructure machine that normally are in the spec of its Machine. In a pool the
// infrastructure machine exists before its Machine, and has these settings in annotations.
package hosts

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Annotations that a pool sets when it creates a host. They keep their values when the MachinePool changes.
const (
	// BootstrapSecretAnnotation names the Secret with the bootstrap data of the host.
	BootstrapSecretAnnotation = "slipway.dev/bootstrap-secret"
	// FailureDomainAnnotation holds the failure domain of the host, if any.
	FailureDomainAnnotation = "slipway.dev/failure-domain"
)

// BootstrapSecret returns the name of the Secret with the bootstrap data; empty if there is none yet.
func BootstrapSecret(machine *clusterv1.Machine, host metav1.Object) string {
	if machine.Spec.Bootstrap.DataSecretName == nil {
		return ""
	}
	return cmp.Or(*machine.Spec.Bootstrap.DataSecretName, host.GetAnnotations()[BootstrapSecretAnnotation])
}

// FailureDomain returns the failure domain; empty if there is none.
func FailureDomain(machine *clusterv1.Machine, host metav1.Object) string {
	return cmp.Or(host.GetAnnotations()[FailureDomainAnnotation], machine.Spec.FailureDomain)
}
