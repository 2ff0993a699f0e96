// SPDX-License-Identifier: Apache-2.0

// Package disclosure decides which values of a class's variables are no secrets.
package disclosure

import (
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Annotation on a ClusterClass lists, separated by commas, the variables that are no secrets. Plans and the web UI show their values.
const Annotation = "slipway.dev/public-variables"

// IsPublic reports whether a class marks a variable.
func IsPublic(class metav1.Object, variable string) bool {
	return variable != "" && slices.ContainsFunc(strings.Split(class.GetAnnotations()[Annotation], ","), func(name string) bool {
		return strings.TrimSpace(name) == variable
	})
}

// Texts returns the texts in the public variables of a class: their defaults in the spec of the class, or their values in that of a Cluster.
func Texts(class metav1.Object, spec any) (texts []string) {
	var walk func(value any, field string, public bool)
	walk = func(value any, field string, public bool) {
		switch value := value.(type) {
		case map[string]any:
			// The value of a secret variable can look like a list of variables.
			if name, named := value["name"].(string); named && !public && (field == "variables" || field == "overrides") {
				if IsPublic(class, name) {
					walk([]any{value["value"], value["schema"]}, "", true)
				}
				return
			}
			for _, name := range slices.Sorted(maps.Keys(value)) {
				walk(value[name], name, public)
			}
		case []any:
			for _, item := range value {
				walk(item, field, public)
			}
		case string:
			if public {
				texts = append(texts, value)
			}
		}
	}
	walk(spec, "", false)
	return texts
}
