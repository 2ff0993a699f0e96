// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ignoredPrefix distinguishes such fields from the other messages of providers.
const ignoredPrefix = "Ignored: "

// WithIgnoredFields adds a sentence on fields without effect to the condition Ready of a bootstrap configuration or an
// infrastructure machine, if that is True. The Machine mirrors the condition, and its Cluster collects the sentences.
func WithIgnoredFields(ready metav1.Condition, sentence string) metav1.Condition {
	if ready.Status == metav1.ConditionTrue && sentence != "" {
		ready.Message = ignoredPrefix + sentence
	}
	return ready
}

// IgnoredFields returns the sentence of WithIgnoredFields, if the condition has one.
func IgnoredFields(mirror metav1.Condition) (sentence string, found bool) {
	return strings.CutPrefix(mirror.Message, ignoredPrefix)
}
