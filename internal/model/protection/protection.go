// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Inherited is the value of a copied annotation. It distinguishes copies, which are removed with the Cluster's annotation, from
// annotations of users.
const Inherited = "inherited"

// Protected reports whether the API refuses to delete an object. A deletion that has begun cannot be stopped.
func Protected(object metav1.Object) bool {
	value, annotated := object.GetAnnotations()[clusterv1.DeletionProtectionAnnotation]
	_, moved := object.GetAnnotations()[clusterv1.DeleteForMoveAnnotation]
	return annotated && value != "false" && !moved && object.GetDeletionTimestamp() == nil
}

// unprotected is the opposite of Protected in CEL, for the object in a variable.
func unprotected(variable string) string {
	return fmt.Sprintf(`%[1]s.metadata.?annotations[?%[2]q].orValue("false") == "false" || %[3]q in %[1]s.metadata.annotations || `+
		`has(%[1]s.metadata.deletionTimestamp)`, variable, clusterv1.DeletionProtectionAnnotation, clusterv1.DeleteForMoveAnnotation)
}
