// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// Inherited is the value of a copied annotation. It distinguishes copies, which are removed with the Cluster's annotation, from
// annotations of users.
const Inherited = "inherited"

// Protected reports whether the API refuses to delete an object. A deletion that has begun cannot be stopped.
func Protected(object metav1.Object) bool {
	_, moved := object.GetAnnotations()[clusterv1.DeleteForMoveAnnotation]
	return Key(object) != "" && !moved && object.GetDeletionTimestamp() == nil
}

// Key returns the annotation that asks for protection, which may be misspelled; empty if there is none.
func Key(object metav1.Object) string {
	for _, key := range append(keys.Misspellings(object, clusterv1.DeletionProtectionAnnotation), clusterv1.DeletionProtectionAnnotation) {
		if value, found := object.GetAnnotations()[key]; found && value != "false" {
			return key
		}
	}
	return ""
}

// keysIn lists the candidates of Key in CEL, for the object in a variable.
func keysIn(variable string) string {
	return fmt.Sprintf(`%[1]s.metadata.?annotations.orValue({}).filter(k, k.matches(%[2]q) && %[1]s.metadata.annotations[k] != "false")`,
		variable, keys.Annotation(clusterv1.DeletionProtectionAnnotation).SimilarPattern())
}

// unprotected is the opposite of Protected in CEL, for the object in a variable.
func unprotected(variable string) string {
	return fmt.Sprintf(`size(%[2]s) == 0 || %[3]q in %[1]s.metadata.annotations || has(%[1]s.metadata.deletionTimestamp)`,
		variable, keysIn(variable), clusterv1.DeleteForMoveAnnotation)
}
