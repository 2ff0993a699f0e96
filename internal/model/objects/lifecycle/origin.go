// SPDX-License-Identifier: Apache-2.0

package lifecycle

import (
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// FirstUID returns the UID that an object had before any move. Use it for values that are derived from a UID or stored outside the
// management cluster. Owner references have the current one.
func FirstUID(object metav1.Object) types.UID {
	uid, _ := origin(object)
	return uid
}

// Created returns the time at which an object was created in its first management cluster.
func Created(object metav1.Object) metav1.Time {
	_, created := origin(object)
	return created
}

// CompareCreated orders objects by Created, the oldest first.
func CompareCreated(a, b metav1.Object) int {
	return Created(a).Compare(Created(b).Time)
}

// Origin returns the value of clusterv1.OriginAnnotation for a copy of the object.
func Origin(object metav1.Object) string {
	uid, created := origin(object)
	return originPrefix(object) + string(uid) + " " + created.UTC().Format(time.RFC3339)
}

// originPrefix ties the annotation to a name, because users and controllers copy annotations to other objects.
func originPrefix(object metav1.Object) string {
	return object.GetNamespace() + "/" + object.GetName() + " "
}

func origin(object metav1.Object) (types.UID, metav1.Time) {
	if value := object.GetAnnotations()[clusterv1.OriginAnnotation]; value != "" {
		rest, own := strings.CutPrefix(value, originPrefix(object))
		uid, text, _ := strings.Cut(rest, " ")
		if created, err := time.Parse(time.RFC3339, text); own && uid != "" && err == nil {
			return types.UID(uid), metav1.NewTime(created)
		}
	}
	return object.GetUID(), object.GetCreationTimestamp()
}
