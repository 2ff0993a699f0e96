// SPDX-License-Identifier: Apache-2.0

package core

import (
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

var MaxUnavailableField = []string{"spec", "rollout", "strategy", "rollingUpdate", "maxUnavailable"}

func KindAndName(object *unstructured.Unstructured) string {
	return object.GetKind() + " " + object.GetName()
}

func StatusOf(object *unstructured.Unstructured) map[string]any {
	if object == nil {
		return nil
	}
	status, _ := object.Object["status"].(map[string]any)
	return status
}

// Condition returns the status and the message of a condition.
func Condition(object *unstructured.Unstructured, which string) (status, message string) {
	fields := ConditionFields(object, which)
	if fields == nil {
		return "", "the condition is missing"
	}
	status, _ = fields["status"].(string)
	message, _ = fields["message"].(string)
	return status, message
}

func ConditionFields(object *unstructured.Unstructured, which string) map[string]any {
	list, _ := StatusOf(object)["conditions"].([]any)
	for _, element := range list {
		if fields, _ := element.(map[string]any); fields["type"] == which {
			return fields
		}
	}
	return nil
}

func IsPausedCluster(cluster *unstructured.Unstructured) bool {
	paused, _, _ := unstructured.NestedBool(cluster.Object, "spec", "paused")
	return paused
}

func IsCordoned(node *unstructured.Unstructured) bool {
	cordoned, _, _ := unstructured.NestedBool(node.Object, "spec", "unschedulable")
	return cordoned
}

// IsTargetSecret reports whether an object holds the change of an update. Owners do not read it, and create it until the record has left Starting.
func IsTargetSecret(object *unstructured.Unstructured) bool {
	return object.GetKind() == SecretKind.Kind && strings.Contains(object.GetName(), "-update-")
}

func Mentions(value any, part string) (found bool) {
	EachString(value, func(text string) { found = found || strings.Contains(text, part) })
	return found
}

// EachString calls a function with each string in a JSON value.
func EachString(value any, each func(string)) {
	switch value := value.(type) {
	case string:
		each(value)
	case map[string]any:
		for _, element := range value {
			EachString(element, each)
		}
	case []any:
		for _, element := range value {
			EachString(element, each)
		}
	}
}
