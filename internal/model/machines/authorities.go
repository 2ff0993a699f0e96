// SPDX-License-Identifier: Apache-2.0

package machines

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// OutdatedAuthoritiesMessage explains why an object with HasOutdatedAuthorities is replaced.
const OutdatedAuthoritiesMessage = "the certificate authorities are being rotated"

// HasOutdatedAuthorities reports whether a rotation of the authorities waits for the replacement of a Machine or MachineSet.
func HasOutdatedAuthorities(object metav1.Object) bool {
	_, marked := object.GetAnnotations()[clusterv1.OutdatedAuthoritiesAnnotation]
	return marked
}
