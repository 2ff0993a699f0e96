// SPDX-License-Identifier: Apache-2.0

package keys

import (
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// AppliedAnnotation has the values that an object has got from ClusterSettings and built-in classes, as lines of FIELD=VALUE SOURCE.
const AppliedAnnotation = "slipway.dev/applied-settings"

// Applied returns one of these values. It allocates nothing, because controllers read settings in each reconcile.
func Applied(object metav1.Object, field string) (value string, found bool) {
	for line := range strings.Lines(object.GetAnnotations()[AppliedAnnotation]) {
		if name, rest, _ := strings.Cut(line, "="); name == field {
			value, _, found = strings.Cut(rest, " ")
		}
	}
	return value, found
}

func (k Key) applied(object metav1.Object) (value string, found bool) {
	if k.Field == "" {
		return "", false
	}
	if value, found = Applied(object, k.Field); found && k.OnWith != "" {
		value = strconv.FormatBool(value == k.OnWith)
	}
	return value, found
}

// Value is Read for callers that check the value themselves.
func Value(object metav1.Object, name string) string {
	value, found := object.GetAnnotations()[name]
	if !found {
		value, _ = byName[name].applied(object)
	}
	return value
}
